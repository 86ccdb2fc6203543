// The active region and its standbys: their lag, and whether a failover would work.
import { useState } from 'react';
import type { Regions as Federation } from '../../api/cluster';
import type { Schemas } from '../../api/types';
import { formatCount } from '../../lib/count';
import { formatDuration } from '../../lib/time';
import { Fact } from '../../parts/fact';
import { StateIcon } from '../../parts/icon';
import { ShortList } from '../../parts/short-list';
import { When } from '../../parts/time';
import { WriteButton } from '../../parts/write-button';
import { SwitchDialog } from './switch-dialog';
import { Progress } from './transition';

function RegionFacts({ region }: { region: Schemas['Region'] }) {
  const { lag_seconds: lag, failover_ready: isReady, jobs_without_node: jobs } = region;
  return (
    <dl className="facts narrow">
      <Fact name="Servers">{region.servers.map(({ name, status }) => `${name} (${status})`).join(', ')}</Fact>
      <Fact name="Live nodes">{formatCount(region.live_nodes)}</Fact>
      {region.role === 'standby' && (
        <>
          <Fact name="Lag">{typeof lag === 'number' ? formatDuration(lag * 1000) : 'Unknown'}</Fact>
          <Fact name="Failover">
            <span className="with-icon">
              <StateIcon state={isReady ? 'success' : 'failed'} label={false} />
              {isReady ? 'Ready' : 'Not ready'}
            </span>
            {region.problems?.map((problem) => (
              <div key={problem}>Problem: {problem}.</div>
            ))}
            {!!jobs?.examples.length && (
              <ShortList items={jobs.examples} total={jobs.count} className="names mono" />
            )}
          </Fact>
        </>
      )}
    </dl>
  );
}

export default function Regions({ federation }: { federation: Federation }) {
  const [target, setTarget] = useState<string>();
  const { active, regions, switch: current } = federation;
  // During a switch, the only other choice is to reverse it.
  const isChoice = (name: string) => (current ? name === active && name !== current.to : name !== active);
  return (
    <section className="card" aria-label="Regions">
      <header>
        <h2>Regions</h2>
      </header>
      {current && (
        <Progress>
          A switch to {current.to} started <When at={current.since} />.
        </Progress>
      )}
      <div className="cards">
        {regions.map((region) => (
          <div key={region.name} className="region">
            <h3>
              {region.name} <span className="soft">{region.role}</span>
            </h3>
            <RegionFacts region={region} />
            {isChoice(region.name) && (
              <WriteButton needs="POST /v1/regions/switch" onClick={() => setTarget(region.name)}>
                Switch {current && 'back '}to {region.name} …
              </WriteButton>
            )}
          </div>
        ))}
      </div>
      {target !== undefined && <SwitchDialog region={target} onClose={() => setTarget(undefined)} />}
    </section>
  );
}
