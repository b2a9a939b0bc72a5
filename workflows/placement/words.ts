/** What persons say to a placement (P11.3, P12.3). */
import type { Resolve } from './contract.js';
import { clearWait, record, tell } from './life.js';
import type { Life } from './life.js';
import type { PlacementState } from './state.js';
import { ANNOTATIONS, stepNameOf } from './plan.js';
import { keep } from './planning.js';
import { clusterOf } from './checks.js';
import { stepOf } from './steps.js';

const MAX_HEARD = 50;
const MAX_AGE_MS = 3_600_000;

/** Does what was said, or says why not. */
export async function heed(life: Life, said: Resolve): Promise<void> {
  const { state, effects } = life;
  // Anybody who reads the history can send it again.
  if (state.heard?.includes(said.id) === true) return;
  state.heard = [...(state.heard ?? []), said.id].slice(-MAX_HEARD);
  const refusal =
    effects.now() - Date.parse(said.at) > MAX_AGE_MS
      ? `${nameOf(said)} was asked for at ${said.at}, more than an hour ago; ask again`
      : (refusalOf(state, said, effects.retiring() !== undefined) ?? (await storeRefusal(life, said)));
  const who = said.requestedBy ?? 'somebody';
  if (refusal !== undefined) {
    tell(life, 'Warning', 'DRPCResolveRefused', `${who}: ${refusal}`);
    return;
  }
  tell(life, 'Normal', 'DRPCResolved', `${who}: ${nameOf(said)}`);
  if (said.verb === 'abandon') await abandon(life, said.what);
  else resolve(life, said);
}

const nameOf = (said: Resolve): string =>
  said.verb === 'abandon' ? `abandon ${said.what}` : `${said.verb} ${said.step} of plan ${said.plan}`;

/** Why something cannot be done now; undefined where it can. */
export function refusalOf(state: PlacementState, said: Resolve, isDeleting: boolean): string | undefined {
  const { running, paused, clusters } = state;
  const name = running === undefined ? undefined : stepNameOf(running);
  if (said.verb === 'abandon') {
    if (said.what === 'plan') {
      if (!isDeleting) return 'a plan is abandoned only while its DRPlacementControl is being deleted';
      return running === undefined ? 'no plan runs' : undefined;
    }
    if (clusters?.includes(said.what) !== true)
      return `"${said.what}" is none of its clusters: ${clusters?.join(', ') ?? 'none is known'}`;
    return isDeleting || isCleaningUp(state, said.what)
      ? undefined
      : `nothing waits for ${said.what} that could do without it`;
  }
  const { verb, plan, step } = said;
  if (step === 'pause') {
    if (paused === undefined || plan !== state.plan) return `plan ${plan} is not paused`;
    return verb === 'skip' ? 'a pause cannot be skipped: type retry' : undefined;
  }
  if (running === undefined || name === undefined || running.record.plan !== plan || name !== step)
    return `plan ${plan} is not at step ${step}; ${running === undefined ? 'no plan runs' : `plan ${running.record.plan} is at ${name ?? 'its end'}`}`;
  return verb === 'retry' || stepOf(name).skippable === true ? undefined : `${step} cannot be skipped`;
}

/** D2 may be skipped only where the stores hold nothing. */
async function storeRefusal({ effects }: Life, said: Resolve): Promise<string | undefined> {
  if (said.verb !== 'skip' || said.step !== 'D2') return undefined;
  const store = await effects.store('ask the stores');
  return store.kind === 'None' ? undefined : 'D2 can be skipped only if the stores hold nothing of it';
}

function isCleaningUp({ running }: PlacementState, cluster: string): boolean {
  if (running === undefined) return false;
  const name = stepNameOf(running);
  return (name === 'F8' || name === 'F9') && clusterOf(running, 'old') === cluster;
}

function resolve(life: Life, { verb, step }: Extract<Resolve, { verb: 'retry' | 'skip' }>): void {
  const { state, effects } = life;
  const { running, paused } = state;
  if (step === 'pause') {
    if (paused !== undefined) state.paused = { ...paused, word: true };
    life.mustAdopt = true;
    return;
  }
  if (running === undefined) return;
  const now = effects.now();
  if (verb === 'skip') state.running = { ...running, skipped: [...running.skipped, step], since: now };
  else {
    const again = running.part === 'proof' ? { part: 'write' as const, write: 0 } : {};
    state.running = { ...running, ...again, since: now };
  }
  clearWait(life);
}

async function abandon(life: Life, what: string): Promise<void> {
  const { state, effects } = life;
  const { running } = state;
  if (what === 'plan') {
    if (running !== undefined) await giveUp(life, `plan ${running.record.plan} ends as it stands`);
    return;
  }
  if (effects.retiring() !== undefined && !state.abandoned.includes(what)) state.abandoned.push(what);
  if (isCleaningUp(state, what))
    await giveUp(life, `${what} is given up; it is cleaned up if it ever returns`);
}

async function giveUp(life: Life, message: string): Promise<void> {
  const { state } = life;
  const { running } = state;
  if (running === undefined) return;
  keep(life, running, 'Abandoned');
  state.last = { ...running.record, done: 'Abandoned' };
  delete state.running;
  clearWait(life);
  tell(life, 'Warning', 'DRPCAbandoned', message);
  await record(life, { [ANNOTATIONS.plan]: JSON.stringify(state.last) });
}
