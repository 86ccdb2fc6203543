// Making and changing a job, as a form or as JSON. What is typed is never lost: it is kept at each key.
import { useEffect, useState } from 'react';
import { Link, useNavigate, useSearchParams } from 'react-router';
import { useQueryClient } from '@tanstack/react-query';
import { change, isOvertaken, jobPath, needsUpgrade } from '../api/client';
import { useJob } from '../api/queries';
import { session } from '../api/session';
import type { Job } from '../api/types';
import {
  type Draft,
  dropDraft,
  EMPTY_JOB,
  EXAMPLE_JOB,
  findDraft,
  hasDraft,
  keepDraft,
  parseDraft,
  toText,
  writtenPart,
} from '../lib/draft';
import { withCountInTags } from '../lib/targets';
import { withoutRefused } from '../lib/timing';
import { requiredTags } from '../lib/usable';
import { hasHiddenWebhook, hideWebhook, restoreWebhook } from '../lib/webhook';
import { messageOf } from '../parts/actions';
import { Diff } from '../parts/diff';
import { ask, Dialog, tell } from '../parts/overlay';
import { jobAddress } from '../parts/palette';
import { writeBlock, WriteButton } from '../parts/write-button';
import { WasRefused } from './edit/group';
import { JsonEditor } from './edit/json-editor';
import { NobodyWarning } from './edit/notify';
import { Sections } from './edit/sections';

interface FormProps {
  slot: string; // Where the draft is kept: the job's name; "*" for a new one.
  base: Draft; // What it is compared with.
  etag?: string; // Of the version that `base` is; it is changed only while it is still that one.
  isNew: boolean;
  onSaved: (job: Job) => void;
}

function ManagedWarning({ draft }: { draft: Draft }) {
  const set = draft.metadata?.dkron_set;
  if (!set) return null;
  return (
    <p className="notice warning">
      <span>
        <strong>This job is managed from files</strong>, in the set <code>{set}</code>. The next{' '}
        <code>dkron job apply</code> overwrites changes that you make here. To stop the job for a while, hold
        it.
      </span>
    </p>
  );
}

function Form({ slot, base, etag, isNew, onSaved }: FormProps) {
  const client = useQueryClient();
  const baseText = toText(hideWebhook(base));
  const [text, setText] = useState(() => findDraft(slot, baseText) ?? baseText);
  const [isRestored, setRestored] = useState(text !== baseText);
  const [round, setRound] = useState(0); // Rows of pairs begin anew with it.
  const [asJson, setAsJson] = useState(false);
  const [isReviewing, setReviewing] = useState(false);
  const [isSaving, setSaving] = useState(false);
  const [problem, setProblem] = useState('');
  const parsed = parseDraft(text);
  // The text has a placeholder for the URL of the job's webhook. This is the job that would be saved.
  const edited =
    'error' in parsed
      ? undefined
      : restoreWebhook(asJson ? parsed.draft : withoutRefused(parsed.draft), base);
  const isChanged = text !== baseText;
  const isReady = !('error' in parsed) && (isNew ? parsed.draft.name !== '' : isChanged);

  // A reload keeps the draft, the end of the tab does not.
  useEffect(() => {
    if (!isChanged) return;
    const warn = (event: BeforeUnloadEvent) => event.preventDefault();
    window.addEventListener('beforeunload', warn);
    return () => window.removeEventListener('beforeunload', warn);
  }, [isChanged]);

  const block = writeBlock.use();
  const put = (next: string) => {
    setText(next);
    setProblem('');
    if (next === baseText) dropDraft(slot);
    else keepDraft(slot, next, baseText);
  };
  const discard = async () => {
    const yes = await ask({
      title: 'Discard your changes?',
      text: 'This cannot be undone.',
      action: 'Discard changes',
      isDangerous: true,
    });
    if (!yes) return;
    put(baseText);
    setRestored(false);
    setRound(round + 1);
  };
  // The form keeps a value that another change has made invalid, in case the user takes that change back.
  const showJson = () => {
    if (!asJson && 'draft' in parsed && toText(withoutRefused(parsed.draft)) !== toText(parsed.draft))
      put(toText(withoutRefused(parsed.draft)));
    setAsJson(true);
  };
  const send = (job: Draft) =>
    isNew
      ? change<Job>('POST', 'v1/jobs', job, { 'If-None-Match': '*' })
      : change<Job>('PUT', jobPath(slot), job, etag ? { 'If-Match': etag } : {});
  const save = async () => {
    if (!edited) return;
    setSaving(true);
    setProblem('');
    try {
      const job = isNew ? edited : { ...edited, name: slot };
      const answer = await send(job).catch((error: unknown) => {
        if (job.nodes === undefined || !needsUpgrade(error)) throw error;
        return send(withCountInTags(job));
      });
      const value = { ...answer.value, etag: answer.etag };
      const warning = [answer.warning, answer.notice && `Notice: ${answer.notice}`]
        .filter(Boolean)
        .join('; ');
      dropDraft(slot);
      tell(`${value.name} was saved.${warning ? ` ${warning}` : ''}`, warning !== '');
      client.setQueryData(['job', value.name], value);
      void client.invalidateQueries();
      onSaved(value);
    } catch (error) {
      if (!isOvertaken(error)) setProblem(messageOf(error));
      else if (isNew) setProblem(`A job named ${edited.name} already exists. Choose another name.`);
      else setProblem('Not saved: someone else changed this job. Merge your changes and save again.');
      if (isOvertaken(error)) void client.invalidateQueries(); // Shows what the others made of it.
    } finally {
      setSaving(false);
      setReviewing(false);
    }
  };
  const submit = (event: React.FormEvent) => {
    event.preventDefault();
    if (!edited) return;
    if (hasHiddenWebhook(edited)) setProblem('To change notify_webhook, replace its whole URL.');
    else if (isNew) void save();
    else setReviewing(true);
  };

  return (
    <form className="job-form" onSubmit={submit} noValidate>
      <ManagedWarning draft={base} />
      {isRestored && (
        <div className="notice" role="status">
          <span>Your unsaved changes were restored.</span>
          <button type="button" className="small" onClick={() => void discard()}>
            Discard them
          </button>
        </div>
      )}
      <div className="segments" role="group" aria-label="View">
        <button
          type="button"
          aria-pressed={!asJson}
          disabled={'error' in parsed}
          onClick={() => {
            setAsJson(false);
            setRound(round + 1);
          }}
        >
          Form
        </button>
        <button type="button" aria-pressed={asJson} onClick={showJson}>
          JSON
        </button>
      </div>
      {asJson || 'error' in parsed ? (
        <JsonEditor text={text} onChange={put} />
      ) : (
        <WasRefused value={problem !== ''}>
          <Sections key={round} draft={parsed.draft} isNew={isNew} onChange={(next) => put(toText(next))} />
        </WasRefused>
      )}
      {edited && <NobodyWarning draft={edited} />}
      <div className="save-bar">
        {problem && (
          <p className="error-text" role="alert">
            {problem}
          </p>
        )}
        <span className="soft">
          {!problem && (isChanged ? 'Unsaved changes are kept in this tab.' : isNew ? '' : 'No changes.')}
        </span>
        <span className="spring" />
        {block && <span className="error-text">{block}</span>}
        {isChanged && (
          <button type="button" onClick={() => void discard()}>
            Discard
          </button>
        )}
        <WriteButton
          needs={isNew ? 'POST /v1/jobs' : ['write', slot]}
          type="submit"
          className="primary"
          disabled={!isReady || isSaving}
        >
          {isSaving ? 'Saving …' : isNew ? 'Create job' : 'Review and save'}
        </WriteButton>
      </div>
      {isReviewing && edited && (
        <Dialog title="Review changes" wide onClose={() => setReviewing(false)}>
          <div className="dialog-body stack">
            <ManagedWarning draft={base} />
            <Diff before={baseText} after={toText(hideWebhook(edited, base))} />
          </div>
          <footer>
            <button type="button" onClick={() => setReviewing(false)}>
              Back
            </button>
            <WriteButton className="primary" data-focus disabled={isSaving} onClick={() => void save()}>
              Save
            </WriteButton>
          </footer>
        </Dialog>
      )}
    </form>
  );
}

/** The settings of a job that exists. */
export function JobForm({ stored }: { stored: Job }) {
  const current = writtenPart(stored);
  const [base, setBase] = useState({ draft: current, etag: stored.etag });
  const isOutdated = toText(base.draft) !== toText(current);
  const isUntouched = !hasDraft(stored.name);
  const follow = () => setBase({ draft: current, etag: stored.etag });
  useEffect(() => {
    if (isOutdated && isUntouched) follow(); // Nothing was typed: show what others save.
  });
  return (
    <>
      {isOutdated && !isUntouched && (
        <div className="notice warning" role="alert">
          <span>Someone else changed this job. Merge your changes into the new version before you save.</span>
          <button type="button" className="small" onClick={follow}>
            Merge my changes
          </button>
        </div>
      )}
      <Form
        key={toText(base.draft)}
        slot={stored.name}
        base={base.draft}
        etag={isOutdated ? base.etag : stored.etag}
        isNew={false}
        onSaved={(job) => setBase({ draft: writtenPart(job), etag: job.etag })}
      />
    </>
  );
}

/** A new job, empty or like another one. */
export function EditPage() {
  const navigate = useNavigate();
  const [parameters] = useSearchParams();
  const from = parameters.get('from') ?? '';
  const model = useJob(from);
  if (from && model.isPending) return null;
  const isExample = parameters.has('example');
  const slot = from ? `*${from}` : isExample ? '**' : '*';
  const fresh = isExample ? EXAMPLE_JOB : EMPTY_JOB;
  // A clone that stayed in the set would be deleted by the next `job apply --prune`.
  const metadata = Object.fromEntries(
    Object.entries(model.data?.metadata ?? {}).filter(([name]) => name !== 'dkron_set'),
  );
  const base = model.data
    ? { ...EMPTY_JOB, tags: null, ...writtenPart(model.data), name: `${from}-copy`, metadata }
    : { ...fresh, tags: requiredTags(session.get().self?.write_rules), nodes: 1 };
  return (
    <div className="page job">
      <header className="job-head">
        <div className="job-title">
          <p className="crumbs">
            <Link to="/jobs">Jobs</Link>
          </p>
          <h1>{from ? `Clone ${from}` : 'New job'}</h1>
        </div>
      </header>
      <Form
        key={slot}
        slot={slot}
        base={base}
        isNew
        onSaved={(job) => navigate(jobAddress(job.name), { replace: true })}
      />
    </div>
  );
}
