/**
 * Upgrades the messages in carried state to the wording of this release. Pure.
 *
 * A workflow run of a release up to 0.2.0 compares carried messages with newly computed ones to decide whether to mirror status. Without this upgrade, a
 * run that an older release started would schedule extra activities on replay and fail as nondeterministic. Text from
 * activities must stay unchanged, because on replay they return the wording that history has recorded.
 */
import type { ClusterMemory } from '../cluster/rules.js';
import type { PlacementUpdate, PlanView } from '../contract.js';
import { REWORDINGS } from './reworded-messages.js';
import type { CarriedTextKind, Rewording, RewordingRule } from './reworded-messages.js';
import type { PlacementState, RunningPlan } from '../state.js';

const PLACEHOLDER = /\{(\w+)\}/g;

/** Returns a copy of a placement's carried state and last sent status, with their messages in the current wording. */
export function upgradePlacementMessages(carried: { state: PlacementState; sent?: string }): {
  state: PlacementState;
  sent?: string;
} {
  // Editing a copy in place preserves the order of keys, which matters because status is compared as JSON.
  const state = JSON.parse(JSON.stringify(carried.state)) as PlacementState;
  upgradeStatusFields(state.shown);
  upgradeRunningPlan(state.running);
  for (const { steps } of state.past) upgradeSteps(steps);
  upgradeMessage('stuck', state.stuck);
  upgradeMessage('pause', state.paused);
  upgradeMessage('rejection', state.refused);
  upgradeMessage('condition', state.refused?.available);
  if (state.trouble?.ofPeer !== undefined) state.trouble.ofPeer = upgradeText('seen', state.trouble.ofPeer);
  return { state, sent: upgradeSentStatus(carried.sent) };
}

/** Returns a DRCluster's carried state with its messages in the current wording. */
export const upgradeDrClusterMessages = (memory: ClusterMemory): ClusterMemory => ({
  ...memory,
  told: memory.told.map((event) => upgradeText('clusterEvent', event)),
});

function upgradeSentStatus(sent: string | undefined): string | undefined {
  if (sent === undefined || sent === '') return sent;
  const update = JSON.parse(sent) as PlacementUpdate;
  upgradeMessage('condition', update.conditions.Available);
  upgradeMessage('condition', update.conditions.PeerReady);
  upgradeMessage('stuck', update.conditions.Stuck);
  upgradeMessage('progressing', update.conditions.Progressing);
  return JSON.stringify(update);
}

function upgradeRunningPlan(plan: RunningPlan | undefined): void {
  if (plan === undefined) return;
  upgradeSteps(plan.steps);
  upgradeStatusFields(plan.before.shown);
  upgradeRunningPlan(plan.base);
}

function upgradeSteps(steps: PlanView['steps']): void {
  for (const step of steps) step.summary = upgradeText('summary', step.summary);
}

function upgradeStatusFields({ available, peerReady }: PlacementState['shown']): void {
  upgradeMessage('condition', available);
  upgradeMessage('condition', peerReady);
}

function upgradeMessage(kind: CarriedTextKind, owner: { message: string } | undefined): void {
  if (owner !== undefined) owner.message = upgradeText(kind, owner.message);
}

const upgradeText = (kind: CarriedTextKind, text: string): string =>
  REWORDINGS.reduce((current, rewording) => applyRules(rewording, kind, current), text);

function applyRules(rewording: Rewording, kind: CarriedTextKind, text: string): string {
  for (const rule of rewording[kind]) {
    const upgraded = applyRule(rewording, rule, text);
    if (upgraded !== text) return upgraded;
  }
  return text;
}

/** Returns the text unchanged if the rule does not match it. */
function applyRule(rewording: Rewording, [before, after = before]: RewordingRule, text: string): string {
  const isKind = (name: string): name is CarriedTextKind => name in rewording;
  // Splitting by a capturing pattern puts literal text at even indexes and placeholder names at odd ones.
  const parts = before.split(PLACEHOLDER);
  // This rules out almost every rule without compiling a regular expression.
  if (!parts.every((part, index) => index % 2 === 1 || text.includes(part))) return text;
  const pattern = parts.map((part, index) => {
    if (index % 2 === 0) return part.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&');
    return part === 'text' || isKind(part) ? '(.*?)' : '(\\S*?)';
  });
  const values = new RegExp(`^${pattern.join('')}$`, 's').exec(text)?.slice(1);
  if (values === undefined) return text;
  return after.replace(PLACEHOLDER, (_, name: string) => {
    const value = values.shift() ?? '';
    return isKind(name) ? applyRules(rewording, name, value) : value;
  });
}
