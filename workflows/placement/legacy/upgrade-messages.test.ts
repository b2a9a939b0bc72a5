import { describe, expect, it } from 'vitest';
import { REWORDINGS } from './reworded-messages.js';
import type { PlacementState } from '../state.js';
import { upgradeDrClusterMessages, upgradePlacementMessages } from './upgrade-messages.js';

const ACTIVITY_TEXT =
  'somebody else writes at the same time: 5 attempts were lost; "$&" {seen}\nthe test runs';

/** Messages in the wording of release 0.1.0, and in the current wording. */
const MESSAGES = {
  summary: ['F9 let go of east', 'F9 release east'],
  pause: [`no store answers: ${ACTIVITY_TEXT}`, `no S3 store responds: ${ACTIVITY_TEXT}`],
  rejection: [
    'spec.action is Relocate, and nothing is deployed yet; remove it to deploy',
    'spec.action is Relocate, but nothing is deployed yet; remove spec.action to deploy',
  ],
  stuck: [
    'R5: waits until east is Secondary proven, DataProtected; last seen: the test runs (as of 2025-01-01T00:00:00.000Z). To go on: look at the storage replication between the clusters; if the peer is lost for good see "By hand" in docs/placement.md',
    'R5: waiting until east is confirmed Secondary and DataProtected; last seen: the test is running (as of 2025-01-01T00:00:00.000Z). To fix: check the storage replication between the clusters; if the peer is permanently lost, see "Manual recovery" in the Drover manual',
  ],
  progressing: [
    `F5: waits until the hub takes it; last seen: ${ACTIVITY_TEXT}; Relocate to east waits: plan 2 goes on first; the newest spec is refused: ${ACTIVITY_TEXT}`,
    `F5: waiting until the hub accepts the write; last seen: ${ACTIVITY_TEXT}; Relocate to east is waiting: plan 2 must finish first; the newest spec is refused: ${ACTIVITY_TEXT}`,
  ],
} as const;

/** Carried state with a message in every field that can hold one. Other fields are omitted. */
function carriedState(wording: 'old' | 'new'): { state: PlacementState; sent: string } {
  const field = (kind: keyof typeof MESSAGES) => ({ message: MESSAGES[kind][wording === 'old' ? 0 : 1] });
  const shown = { available: field('rejection'), peerReady: field('summary') };
  const plan = { steps: [{ step: 'F9', summary: field('summary').message }], before: { shown } };
  const state = {
    shown,
    running: { ...plan, base: plan },
    past: [{ steps: plan.steps }],
    paused: field('pause'),
    stuck: field('stuck'),
    refused: { ...field('rejection'), available: field('pause') },
  };
  const conditions = {
    Available: { message: ACTIVITY_TEXT },
    PeerReady: field('pause'),
    Stuck: field('stuck'),
    Progressing: field('progressing'),
  };
  return { state: state as PlacementState, sent: JSON.stringify({ phase: 'FailedOver', conditions }) };
}

describe('upgradePlacementMessages', () => {
  it('rewords old messages, but not the activity text in them or its input', () => {
    const carried = carriedState('old');
    expect(upgradePlacementMessages(carried)).toEqual(carriedState('new'));
    expect(carried).toEqual(carriedState('old'));
  });

  it('leaves current messages unchanged', () => {
    expect(upgradePlacementMessages(carriedState('new'))).toEqual(carriedState('new'));
  });

  it.each([undefined, ''])('accepts %j as the last sent status', (sent) => {
    expect(upgradePlacementMessages({ ...carriedState('old'), sent }).sent).toBe(sent);
  });
});

it('rewords the Events that a DRCluster has already emitted', () => {
  const told = [
    'FenceHeld: it stays fenced while DRPlacementControl a/b may still be writing there: two writers',
  ];
  expect(upgradeDrClusterMessages({ wasFenced: true, told }).told).toEqual([
    'FenceHeld: the cluster stays fenced because DRPlacementControl a/b may still be writing there, which would cause a split brain',
  ]);
});

it('has the same placeholders, in the same order, on both sides of every rule', () => {
  for (const [before, after = before] of REWORDINGS.flatMap((rewording) => Object.values(rewording).flat()))
    expect(after.match(/\{\w+\}/g), before).toEqual(before.match(/\{\w+\}/g));
});
