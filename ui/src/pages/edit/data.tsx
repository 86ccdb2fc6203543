// What a job's runs receive, and what they pass on.
import type { Draft, Put } from '../../lib/draft';
import { payloadLabel } from '../../lib/payload';
import { PairsField } from '../../parts/fields';
import { Group } from './group';
import { Inputs } from './inputs';
import { SecretFields } from './secrets';

export const DataGroup = ({ draft, put }: { draft: Draft; put: Put }) => (
  <Group
    title="Secrets, inputs and outputs"
    note="What a run receives, and the values that it passes to dependent jobs"
    isSet={!!(draft.secrets || draft.inputs || draft.outputs)}
  >
    <SecretFields draft={draft} put={put} />
    {(!payloadLabel(draft.executor ?? '') || draft.inputs) && <Inputs draft={draft} put={put} />}
    <PairsField
      label="Outputs"
      value={draft.outputs}
      onChange={(outputs) => put({ outputs: outputs ?? undefined })}
      hint="Each is a JSON pointer into the run’s output, such as /batch/id. Children get DKRON_VALUE_<name>."
    />
  </Group>
);
