// Chooses the saved filter that applies to every page.
import { setView, useViewText } from '../api/view';
import { formatFilterText } from '../lib/filter';
import { usePreferences } from '../lib/preferences';
import { Icon } from './icon';
import { Menu } from './overlay';

export function ViewMenu() {
  const current = useViewText();
  const saved = usePreferences()
    .filters.map(({ name, filter }) => ({ name, text: formatFilterText(filter) }))
    .filter((view) => view.text);
  if (!current && saved.length === 0) return null;
  const views = [{ name: 'All jobs', text: '' }, ...saved];
  const title = views.find((view) => view.text === current)?.name ?? current;
  return (
    <Menu
      label={`View: ${title}`}
      className={`view-menu${current ? ' chosen' : ''}`}
      items={views.map(({ name, text }) => ({
        icon: text === current ? 'check' : text ? 'star' : 'jobs',
        text: name,
        action: () => setView(text),
      }))}
    >
      <span>{title}</span>
      <Icon name="down" size={14} />
    </Menu>
  );
}
