// Files that the page gives to the server: jobs to load, snapshots to check.
import { type ReactNode, useRef, useState } from 'react';
import { useQueryClient } from '@tanstack/react-query';
import { change, post } from '../../api/client';
import type { SnapshotVerdict } from '../../api/types';
import { formatCount } from '../../lib/count';
import { messageOf, useKnown } from '../../parts/actions';
import { Fact } from '../../parts/fact';
import { StateIcon } from '../../parts/icon';
import { ask, Dialog, tell } from '../../parts/overlay';
import { Moment, When } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';

function FileButton(props: {
  accept: string;
  onFile: (file: File) => Promise<void>;
  isWrite?: boolean;
  children: ReactNode;
}) {
  const input = useRef<HTMLInputElement>(null);
  const [isBusy, setIsBusy] = useState(false);
  const Button = props.isWrite ? WriteButton : 'button';
  const take = async (file: File) => {
    setIsBusy(true);
    await props.onFile(file);
    setIsBusy(false);
  };
  return (
    <>
      <input
        ref={input}
        type="file"
        accept={props.accept}
        hidden
        onChange={({ target }) => {
          if (target.files?.[0]) void take(target.files[0]);
          target.value = '';
        }}
      />
      <Button type="button" disabled={isBusy} onClick={() => input.current?.click()}>
        {props.children}
      </Button>
    </>
  );
}

/** Jobs from a file, as `GET /v1/jobs` gives them. Hidden where the server cannot do it. */
export function RestoreButton() {
  const client = useQueryClient();
  const isKnown = useKnown('v1/restore');
  if (!isKnown) return null;
  const restore = async (file: File) => {
    const yes = await ask({
      title: `Import the jobs in ${file.name}?`,
      text: 'Existing jobs with the same names will be replaced. Other jobs are not affected.',
      action: 'Import',
      isDangerous: true,
    });
    if (!yes) return;
    try {
      const { value } = await change<string>('POST', 'v1/restore', await file.text());
      const { length } = JSON.parse(value) as string[];
      tell(`${formatCount(length)} ${length === 1 ? 'job was' : 'jobs were'} imported.`);
    } catch (error) {
      const failed = [...messageOf(error).matchAll(/fail create ([^\\"]+)/g)].map(([, name]) => name);
      tell(
        failed.length > 0
          ? `Could not import ${formatCount(failed.length)} of the jobs: ${failed.slice(0, 3).join(', ')}`
          : `The import failed: ${messageOf(error)}`,
        true,
      );
    }
    void client.invalidateQueries();
  };
  return (
    <FileButton accept="application/json,.json" onFile={restore} isWrite>
      Import jobs
    </FileButton>
  );
}

function Verdict({
  file,
  verdict,
  onClose,
}: {
  file: string;
  verdict: SnapshotVerdict;
  onClose: () => void;
}) {
  return (
    <Dialog title={file} onClose={onClose}>
      <div className="dialog-body stack">
        <p className="with-icon">
          <StateIcon state={verdict.good ? 'success' : 'failed'} label={false} />
          {verdict.good ? 'The snapshot is valid and can be restored.' : 'The snapshot cannot be restored.'}
        </p>
        {[...verdict.problems, ...(verdict.warnings ?? [])].map((line) => (
          <p key={line}>{line}</p>
        ))}
        {verdict.time && (
          <dl className="facts narrow">
            <Fact name="Taken">
              <Moment at={verdict.time} /> (<When at={verdict.time} />)
            </Fact>
            <Fact name="Jobs">{formatCount(verdict.jobs ?? 0)}</Fact>
            <Fact name="Executions">{formatCount(verdict.executions ?? 0)}</Fact>
            <Fact name="Written by">dkron {verdict.version}</Fact>
          </dl>
        )}
      </div>
    </Dialog>
  );
}

export function VerifyButton() {
  const [shown, setShown] = useState<{ file: string; verdict: SnapshotVerdict } | null>(null);
  const verify = async (file: File) => {
    try {
      const verdict = await post<SnapshotVerdict>('v1/snapshot/verify', file);
      setShown({ file: file.name, verdict });
    } catch (error) {
      tell(`Could not verify ${file.name}: ${messageOf(error)}`, true);
    }
  };
  return (
    <>
      <FileButton accept=".snapshot,.gz,application/gzip" onFile={verify}>
        Verify snapshot
      </FileButton>
      {shown && <Verdict {...shown} onClose={() => setShown(null)} />}
    </>
  );
}
