import { isDeepStrictEqual } from 'node:util';
import type { EditRule, EditRules, SpecOf } from 'drover/operator';
import type { RestoreSource } from '../kinds/restore.js';
import type { OBTenant } from '../kinds/tenant.js';
import { isReplayEnabled } from '../restore/source.js';
import { sameRule, UNUSED_FIELD } from '../rules.js';
import { isOtherCharset, isStandby, sourceTenantName } from './desired.js';
import { REPLAY_FIELDS, type TenantFacts } from './observe.js';

type Facts = TenantFacts | undefined;
type Spec = SpecOf<typeof OBTenant>;
type Rule = EditRule<typeof OBTenant, Facts>;

const sourceOf = ({ replayEnabled: _a, replayLogUntil: _b, cancel: _c, ...fixed }: RestoreSource): object =>
  fixed;

/** A tenant that has never changed its role still has the one of its creation. */
function hasRole({ spec, facts }: { spec: Spec; facts: Facts }): boolean | undefined {
  if (facts === undefined) return undefined;
  if (isStandby(spec) === (facts.row.role === 'STANDBY')) return true;
  return facts.row.roleChangedAt === 0 ? false : undefined;
}

const REPLAY: Rule = {
  rule: 'atCreation',
  advice:
    'a replay can start or get a later end, with an offset in its time. To apply an older edit, reset the status to "maintaining log replay"',
  matches: ({ facts }) =>
    facts?.replay.kind === 'differs'
      ? facts.isReplayRequested
      : facts?.replay.kind === 'matches' || undefined,
  allows: ({ source, tenantRole }) =>
    source?.restore === undefined || isReplayEnabled(source.restore, tenantRole),
};

export const edits: EditRules<typeof OBTenant, Facts> = {
  ...sameRule('refused', 'spec.obcluster', 'spec.tenantName'),
  ...sameRule(
    'applied',
    'spec.unitNum',
    'spec.pools',
    'spec.connectWhiteList',
    'spec.parameters',
    'spec.variables',
  ),
  // Admission refuses it once the tenant has another one.
  'spec.charset': {
    rule: 'atCreation',
    matches: ({ spec, facts }) => (facts && !isOtherCharset(spec, facts.charset)) || undefined,
  },
  'spec.forceDelete': { rule: 'applied', at: 'the deletion' },
  'spec.collate': 'atCreation',
  'spec.scenario': UNUSED_FIELD,
  'spec.tenantRole': {
    rule: 'atCreation',
    advice: 'use an OBTenantOperation, or create the tenant again as a standby',
    matches: hasRole,
  },
  'spec.source.tenant': {
    rule: 'atCreation',
    advice: 'revert it, or create the tenant again as a standby',
    matches({ spec, facts }) {
      if (facts?.row.role !== 'PRIMARY')
        return facts?.follows.includes(sourceTenantName(spec) ?? '') || undefined;
      // A primary follows no tenant, and one that was never promoted never did.
      return !spec.source?.tenant || (facts.row.roleChangedAt === 0 && isStandby(spec) ? false : undefined);
    },
    allows: ({ source }) => !source?.tenant,
  },
  'spec.source.restore': {
    rule: 'atCreation',
    advice: 'revert it, or restore into a new OBTenant',
    matches: ({ spec: { source }, facts }) =>
      source?.restore === undefined ||
      (facts?.restoredFrom && isDeepStrictEqual(sourceOf(source.restore), sourceOf(facts.restoredFrom))),
    allows: ({ source }) => source?.restore === undefined,
  },
  ...sameRule(REPLAY, ...REPLAY_FIELDS),
  'spec.source.restore.cancel': { rule: 'applied', at: 'a restore in progress' },
  'spec.credentials.root': {
    rule: 'atCreation',
    advice: 'only a first password is applied; request CHANGE_PASSWORD for a later one',
    clearsReady: true,
    matches: ({ facts }) => facts?.root.matches,
    allows: (spec, old) => !old.credentials?.root || !spec.credentials?.root,
  },
  'spec.credentials.standbyRo': {
    rule: 'atCreation',
    advice:
      'an existing user keeps its password. To create a missing one, reset the status to "maintaining standby user"',
    clearsReady: true,
    matches: ({ facts }) => facts?.standbyUser.matches,
    allows: (spec, old) => !old.credentials?.standbyRo || !spec.credentials?.standbyRo,
  },
  'metadata.annotations.independent': { rule: 'applied', at: 'the next comparison with other copies' },
};
