// The list of destinations, and what can be done with each.
import { useState } from 'react';
import { type Destination, destinationPath, useDestinations } from '../../api/alerts';
import { change } from '../../api/client';
import { session } from '../../api/session';
import { FORMATS, settingsOf } from '../../lib/alerts';
import { countOf, formatCount } from '../../lib/count';
import { useActions } from '../../parts/actions';
import { Allowed } from '../../parts/allowed';
import { Icon } from '../../parts/icon';
import { tell } from '../../parts/overlay';
import { WriteButton } from '../../parts/write-button';
import { Listing, RowButton } from '../security/parts';
import { DestinationEditor } from './editor';
import { useTestDialog } from './test-dialog';

const UPDATE = 'PUT /v1/destinations/:destination';

function Buttons(props: { destination: Destination; onTest: () => void; onEdit: () => void }) {
  const { name, disabled, open_incidents } = props.destination;
  const { attempt, confirmed } = useActions();
  const done = disabled ? 'enabled' : 'disabled';
  const toggle = () =>
    attempt(
      () => change('PUT', destinationPath(name), { ...settingsOf(props.destination), disabled: !disabled }),
      `${name} was ${done}.`,
      `${name} was not ${done}:`,
    );
  const remove = () =>
    confirmed(
      `Delete ${name}?`,
      <>
        <p>Its address is deleted permanently, and its pending messages are dropped.</p>
        {open_incidents > 0 && (
          <p className="note">
            It has {countOf(open_incidents, 'open incident', 'open incidents')}, which will not be resolved at
            the receiver.
          </p>
        )}
      </>,
      'Delete destination',
      () => change('DELETE', destinationPath(name)),
      `${name} was deleted.`,
      `${name} was not deleted:`,
    );
  return (
    <>
      <Allowed to={UPDATE}>
        <button type="button" className="small" aria-label={`Test ${name}`} onClick={props.onTest}>
          Test
        </button>{' '}
        <RowButton text="Edit" name={name} onClick={props.onEdit} />{' '}
        <RowButton text={disabled ? 'Enable' : 'Disable'} name={name} onClick={() => void toggle()} />{' '}
      </Allowed>
      <Allowed to="DELETE /v1/destinations/:destination">
        <RowButton text="Delete" name={name} isDangerous onClick={() => void remove()} />
      </Allowed>
    </>
  );
}

export function Destinations() {
  const { data, error } = useDestinations();
  const isLimited = session.use().self?.admin === false;
  const [edited, setEdited] = useState<Destination | 'new'>();
  const test = useTestDialog();
  const onSaved = (saved: Destination, hasNewAddress: boolean) => {
    setEdited(undefined);
    if (hasNewAddress) test.start(saved, `${saved.name} was ${edited === 'new' ? 'added' : 'saved'}`);
    else tell(`${saved.name} was saved.`);
  };
  return (
    <Listing
      title="Destinations"
      action={
        <WriteButton needs={UPDATE} className="primary" onClick={() => setEdited('new')}>
          <Icon name="plus" size={16} />
          New destination
        </WriteButton>
      }
      rows={data}
      error={error}
      empty={
        isLimited
          ? 'There are no destinations that you may see.'
          : 'There are no destinations. Unless the servers’ settings or a job name a receiver, nobody is notified of failed jobs, missed deadlines or cluster problems. To add one, you need only the URL of a chat, a pager or a webhook, or an email address.'
      }
      columns={[
        ['Name', ({ name }) => <strong>{name}</strong>],
        ['Format', ({ format }) => FORMATS[format] ?? format],
        ['Target', ({ target }) => target],
        ['Sends', ({ sends }) => sends],
        ['Open incidents', ({ open_incidents }) => formatCount(open_incidents)],
        [
          '',
          (row) => (
            <Buttons
              destination={row}
              onTest={() => test.start(row, `Test of ${row.name}`)}
              onEdit={() => setEdited(row)}
            />
          ),
        ],
      ]}
    >
      {edited && (
        <DestinationEditor
          destination={edited === 'new' ? undefined : edited}
          taken={data?.map(({ name }) => name) ?? []}
          onSaved={onSaved}
          onClose={() => setEdited(undefined)}
        />
      )}
      {test.dialog}
    </Listing>
  );
}
