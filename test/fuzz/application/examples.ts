/** Histories that have shown a fault, and their nearest healthy cases. Each is named after what must hold. */
import type { Event, Halt, History, Mode } from './events.js';

const move = (mode: Mode, halt?: Halt, to: 'active' | 'standby' = 'standby'): Event => ({
  do: 'move',
  to,
  mode,
  halt,
});
const release = (startsItself: boolean): Event => ({
  do: 'release',
  kind: 'Deployment',
  startsItself,
  count: 2,
});
const history = (hasData: boolean, ...events: Event[]): History => ({ hasData, events, end: 'site-b' });

const SURVEY: Event = { do: 'wait', minutes: 5 };
const REVERT: Event = { do: 'revert' };
const STOP_API: Event = { do: 'scale', pick: 1, count: 0 };
const REMOVE_API: Event = { do: 'remove', pick: 0 };
const WIPE: Event = { do: 'wipe', site: 'active', namespaces: [0, 1] };

export const EXAMPLES: Record<string, History> = {
  'a stray workload at the standby refuses no failover': history(
    true,
    release(true),
    WIPE,
    SURVEY,
    move('Emergency'),
  ),
  'a stray workload at the standby is not the inventory': history(
    true,
    release(true),
    SURVEY,
    { do: 'stopAll' },
    move('Planned', undefined, 'active'),
  ),
  'a Planned run stops at the new site what the old one had stopped': history(
    true,
    { do: 'stall' },
    { do: 'release', kind: 'CronJob', startsItself: true, count: 0 },
    { do: 'wait', minutes: 5 },
    { do: 'sync' },
    move('Planned'),
  ),
  'a new workload runs only at the standby': history(
    true,
    { do: 'release', kind: 'CronJob', startsItself: true, count: 0 },
    move('Planned'),
  ),
  'a known workload runs only at the standby': history(
    true,
    { do: 'release', kind: 'Deployment', startsItself: true, count: 2 },
    { do: 'wait', minutes: 5 },
    { do: 'scale', pick: 4, count: 0 },
    move('Planned'),
  ),
  'a release removes a workload during a half-done move': history(true, move('Planned', 'data'), REMOVE_API),
  'a count rises during a half-done move': history(
    true,
    move('Planned', 'traffic'),
    { do: 'scale', pick: 0, count: 4 },
    move('Planned'),
  ),
  'a resumed Start leaves out what a release has removed': history(
    true,
    move('Planned', 'unready'),
    REMOVE_API,
    SURVEY,
    move('Planned', undefined, 'active'),
  ),
  'a Planned run without an effect records no loss': history(
    true,
    STOP_API,
    move('Planned', 'check'),
    move('Emergency'),
  ),
  'a revert leaves no new workload behind': history(false, move('Planned'), release(false), REVERT),
  'a revert does not return to a site that its run found stopped': history(
    false,
    { do: 'stopAll' },
    move('Emergency'),
    REVERT,
  ),
  'a revert after a change of counts moves all back': history(
    false,
    { do: 'demand', count: 0 },
    move('Planned'),
    { do: 'demand', count: 2 },
    REVERT,
  ),
  'a revert stops and starts what has been deployed again': history(
    false,
    move('Planned'),
    WIPE,
    { do: 'wipe', site: 'standby', namespaces: [1] },
    { do: 'sync' },
    { do: 'scale', pick: 0, count: 2 },
    REVERT,
  ),
  'a revert does not return to a site that lacks a namespace': history(
    false,
    move('Planned'),
    { do: 'wipe', site: 'standby', namespaces: [1] },
    REVERT,
  ),
  'an Emergency run outlasts a syncer that has the counts, also at the site that returns': {
    ...history(true, { do: 'lose', site: 'active' }, move('Emergency'), { do: 'upgrade' }, { do: 'return' }),
    isContested: true,
  },
  'a revert does not finish the move before it': history(
    true,
    move('Planned', 'traffic'),
    move('Planned', 'data'),
    REVERT,
  ),
  'the revert of a repair keeps the active site': history(
    true,
    release(true),
    SURVEY,
    move('Planned', 'data', 'active'),
    REVERT,
  ),
  'a release removes a workload while the active site is lost': {
    ...history(true, { do: 'lose', site: 'active' }, REMOVE_API, release(false)),
    lost: 'active',
    end: 'site-a',
  },
};
