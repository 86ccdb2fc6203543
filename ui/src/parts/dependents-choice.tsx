// Asks whether a backfill also runs the dependent jobs. There is no default.
import { Select } from './fields';

export type Dependents = '' | 'include' | 'omit';

/** For the field `include_dependents`. */
export const includesDependents = (choice: Dependents) => (choice ? choice === 'include' : undefined);

export function DependentsChoice(props: { value: Dependents; onChange: (value: Dependents) => void }) {
  return (
    <Select<Dependents>
      label="Dependent jobs"
      {...props}
      options={[
        ['', 'Choose …'],
        ['include', 'Run them for each time'],
        ['omit', 'Leave them out'],
      ]}
    />
  );
}
