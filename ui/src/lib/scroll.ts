// Another page begins at its top; going back leads to where one was.
import { useEffect, useLayoutEffect } from 'react';
import { useLocation, useNavigationType } from 'react-router';
import { namesRun } from './addresses';

const GROW_MS = 1_500; // A page that comes back may have to read its rows first.
const places = new Map<string, number>();

/** Changes when another page is shown. */
export function usePage() {
  const { pathname, search } = useLocation();
  return namesRun(search) ? `${pathname}?run` : pathname;
}

export function useScrollMemory() {
  const { key } = useLocation();
  const page = usePage();
  const isBack = useNavigationType() === 'POP';
  useEffect(() => {
    const note = () => places.set(key, window.scrollY);
    window.addEventListener('scroll', note, { passive: true });
    return () => window.removeEventListener('scroll', note);
  }, [key]);
  useLayoutEffect(() => {
    const place = (isBack && places.get(key)) || 0;
    const end = performance.now() + GROW_MS;
    let frame = 0;
    const restore = () => {
      window.scrollTo(0, place);
      const isShort = window.scrollY < place - 1;
      if (isShort && performance.now() < end) frame = requestAnimationFrame(restore);
    };
    restore();
    return () => cancelAnimationFrame(frame);
    // Filters and sorting change the key, not the page.
  }, [page]);
}
