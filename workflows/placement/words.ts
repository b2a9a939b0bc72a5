/** Handles manual requests to a placement: retry, skip and abandon (P11.3, P12.3). */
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

/** Executes a manual request, or emits an Event that explains why it was rejected. */
export async function heed(life: Life, said: Resolve): Promise<void> {
  const { state, effects } = life;
  // Guard against replays: any user who can read the history can send the request again.
  if (state.heard?.includes(said.id) === true) return;
  state.heard = [...(state.heard ?? []), said.id].slice(-MAX_HEARD);
  const refusal =
    effects.now() - Date.parse(said.at) > MAX_AGE_MS
      ? `${nameOf(said)} was requested at ${said.at}, more than an hour ago; request it again`
      : (refusalOf(state, said, effects.retiring() !== undefined) ?? (await storeRefusal(life, said)));
  const who = said.requestedBy ?? 'unknown user';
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

/** Returns why the request cannot be executed now, or undefined if it can. */
export function refusalOf(state: PlacementState, said: Resolve, isDeleting: boolean): string | undefined {
  const { running, paused, clusters } = state;
  const name = running === undefined ? undefined : stepNameOf(running);
  if (said.verb === 'abandon') {
    if (said.what === 'plan') {
      if (!isDeleting) return 'a plan can be abandoned only while its DRPlacementControl is being deleted';
      return running === undefined ? 'no plan is running' : undefined;
    }
    if (clusters?.includes(said.what) !== true)
      return `"${said.what}" is not one of the placement's clusters: ${clusters?.join(', ') ?? 'none known'}`;
    return isDeleting || isCleaningUp(state, said.what)
      ? undefined
      : `${said.what} can be abandoned only during its cleanup or while the placement is being deleted`;
  }
  const { verb, plan, step } = said;
  if (step === 'pause') {
    if (paused === undefined || plan !== state.plan) return `plan ${plan} is not paused`;
    return verb === 'skip' ? 'a pause cannot be skipped: use retry' : undefined;
  }
  if (running === undefined || name === undefined || running.record.plan !== plan || name !== step)
    return `plan ${plan} is not at step ${step}; ${running === undefined ? 'no plan is running' : `plan ${running.record.plan} is at ${name ?? 'its end'}`}`;
  return verb === 'retry' || stepOf(name).skippable === true ? undefined : `${step} cannot be skipped`;
}

/** D2 may be skipped only if the S3 stores hold no data for the application. */
async function storeRefusal({ effects }: Life, said: Resolve): Promise<string | undefined> {
  if (said.verb !== 'skip' || said.step !== 'D2') return undefined;
  const store = await effects.store('query the S3 stores');
  return store.kind === 'None'
    ? undefined
    : 'D2 can be skipped only if the S3 stores hold no data for this application';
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
    if (running !== undefined)
      await giveUp(life, `plan ${running.record.plan} was abandoned in its current state`);
    return;
  }
  if (effects.retiring() !== undefined && !state.abandoned.includes(what)) state.abandoned.push(what);
  if (isCleaningUp(state, what))
    await giveUp(life, `${what} was abandoned; it will be cleaned up if it reconnects`);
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
