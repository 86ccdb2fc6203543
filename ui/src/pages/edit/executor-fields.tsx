// The job's executor and its settings: a field for each setting that the server describes, pairs for the rest.
import { useRef, useState } from 'react';
import { useExecutors } from '../../api/queries';
import type { ExecutorSetting, StringMap } from '../../api/types';
import type { Draft, Put } from '../../lib/draft';
import { needsShell } from '../../lib/shell';
import { PairsField, Select, Switch, TextField } from '../../parts/fields';
import { Group } from './group';

const isTrue = (value = '') => /^(1|t|T|true|True|TRUE)$/.test(value);

function SettingField(props: { setting: ExecutorSetting; value: string; onChange: (value: string) => void }) {
  const { setting, value, onChange } = props;
  if (setting.type === 'boolean') {
    return (
      <Switch
        label={setting.label}
        hint={setting.description}
        value={isTrue(value || setting.default)}
        onChange={(isOn) => onChange(String(isOn) === setting.default && !isOn ? '' : String(isOn))}
      />
    );
  }
  const isMultiline = setting.type === 'multiline';
  return (
    <TextField
      label={setting.label}
      hint={setting.description}
      placeholder={setting.default}
      {...(setting.secret ? { type: 'password' } : {})}
      mono
      wide={isMultiline}
      rows={isMultiline ? Math.min(14, Math.max(2, value.split('\n').length)) : undefined}
      value={value}
      onChange={onChange}
    />
  );
}

const OTHER = '*';

/** Another executor takes over the settings that it has too. The rest return with the earlier executor. */
function ExecutorChoice({ draft, put }: { draft: Draft; put: Put }) {
  const executors = useExecutors().data ?? [];
  const executor = draft.executor ?? '';
  const [isOther, setOther] = useState(false);
  const earlier = useRef(new Map<string, StringMap>());
  const choose = (next: string) => {
    setOther(next === OTHER);
    if (next === OTHER) return;
    const config = draft.executor_config ?? {};
    earlier.current.set(executor, config);
    const settings = executors.find(({ name }) => name === next)?.settings ?? [];
    const shared = Object.entries(config).filter(([key]) => settings.some(({ name }) => name === key));
    const fresh = {
      ...(next === 'http' && { method: 'GET' }),
      ...Object.fromEntries(shared),
    };
    put({ executor: next, executor_config: earlier.current.get(next) ?? fresh });
  };
  return (
    <>
      <Select
        label="Executor"
        value={isOther ? OTHER : executor}
        options={[
          ...executors.map(({ name }): [string, string] => [name, name]),
          [OTHER, 'Another plugin …'],
        ]}
        onChange={choose}
        hint="How the job runs."
      />
      {isOther && (
        <TextField
          label="Plugin name"
          mono
          value={executor}
          onChange={(name) => put({ executor: name })}
          hint="An executor plugin that is installed on the job’s nodes, but not on this server."
        />
      )}
    </>
  );
}

export function ExecutorFields({ draft, put }: { draft: Draft; put: Put }) {
  const executors = useExecutors();
  const executor = draft.executor ?? '';
  const config = draft.executor_config ?? {};
  const known = executors.data?.find(({ name }) => name === executor)?.settings ?? [];
  const rare = known.filter(({ use }) => use === 'rare');
  const others = Object.fromEntries(
    Object.entries(config).filter(([key]) => !known.some(({ name }) => name === key)),
  );
  const set = (name: string, value: string) => {
    const { [name]: _, ...rest } = config;
    put({ executor_config: value === '' ? rest : { ...rest, [name]: value } });
  };
  const field = (setting: ExecutorSetting) => (
    <SettingField
      key={setting.name}
      setting={setting}
      value={config[setting.name] ?? ''}
      onChange={(value) => set(setting.name, value)}
    />
  );
  return (
    <>
      <ExecutorChoice draft={draft} put={put} />
      {known.filter(({ use }) => use !== 'rare').map(field)}
      {known.some(({ name }) => name === 'shell') &&
        !isTrue(config.shell) &&
        needsShell(config.command ?? '') && (
          <div className="notice warning" role="status">
            Without a shell, the command is cut at an operator, and variables and wildcards are not expanded.{' '}
            <button type="button" className="small" onClick={() => set('shell', 'true')}>
              Use a shell
            </button>
          </div>
        )}
      {!executors.isPending && (
        <Group
          title="More settings"
          note="Further settings of the executor"
          isSet={
            known.length === 0 ||
            rare.some((one) => config[one.name] && config[one.name] !== one.default) ||
            Object.keys(others).length > 0
          }
        >
          {rare.map(field)}
          <PairsField
            key={`${executor} ${known.length}`}
            label={known.length > 0 ? 'Other settings' : 'Settings'}
            value={others}
            onChange={(pairs) =>
              put({
                executor_config: {
                  ...Object.fromEntries(Object.entries(config).filter(([name]) => !(name in others))),
                  ...pairs,
                },
              })
            }
          />
        </Group>
      )}
    </>
  );
}
