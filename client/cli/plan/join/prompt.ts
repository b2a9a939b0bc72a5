/** What `drover join` shows before it changes anything. The functions are pure. */
import { groupBy } from '../../../../api/core/group-by.js';
import { countOf, formatTruncatedList } from '../../../../api/core/text.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';
import { keyOf } from '../../../../kube/client.js';
import { describeKey } from '../../../../kube/object.js';
import type { ClusterConnection } from '../../core/cluster.js';
import type { ConfirmationPrompt } from '../../core/confirm.js';
import type { NamedContext } from '../../core/named-context.js';
import type { Join } from './changes.js';

type Fact = ConfirmationPrompt['facts'][number];

const LOOPBACK = /^(localhost|127\.|\[::1\]|0\.0\.0\.0)/;
const MAX_NAMED = 3;
/** More changes are counted by kind. */
const MAX_LISTED = 12;

export function describeNamespaces(joins: readonly Join[]): string {
  const names = joins.map(({ request }) => request.account.secret.namespace);
  return `${names.length === 1 ? 'namespace' : 'the namespaces'} ${formatTruncatedList(names, MAX_NAMED)}`;
}

export function buildJoinPrompt(
  joins: readonly Join[],
  target: NamedContext,
  own: ClusterConnection,
): ConfirmationPrompt {
  const revoked = joins.flatMap(({ plan }) => plan.revoked).length;
  const stored = groupBy(
    joins.filter(({ plan }) => plan.secret !== undefined),
    ({ request, plan }) =>
      `${plan.secret?.token === undefined ? 'a new' : 'its'} token for ${plan.server} in Secret ${request.account.secret.name}`,
  );
  return {
    question: `Give these plans access to ${target.context}?`,
    facts: [
      ['cluster', `${target.context} (${target.kube.server})`],
      ...describeChanges(joins),
      ...describeReach(joins),
      ...(revoked === 0 ? [] : [['revokes', countOf(revoked, 'earlier token')] as const]),
      ...[...stored].map(([what, same]): Fact => [
        'stores',
        `${what} of ${describeNamespaces(same)} in ${own.context}`,
      ]),
    ],
    warnings: [...new Set(joins.flatMap((join) => listWarnings(join, own)))],
  };
}

function describeChanges(joins: readonly Join[]): Fact[] {
  const all = joins
    .flatMap(({ plan }) => plan.changes)
    .map(({ object, before }) => ({
      verb: before === undefined ? 'creates' : 'adds rules to',
      object,
      shown: describeKey(keyOf(object)),
    }));
  // The accounts share their namespace.
  const changes = [...new Map(all.map((one) => [one.shown, one])).values()];
  if (changes.length <= MAX_LISTED) return changes.map(({ verb, shown }) => [verb, shown]);
  return [...groupBy(changes, ({ verb }) => verb)].map(([verb, same]) => {
    const counts = [...groupBy(same, ({ object }) => object.kind ?? '')].map(([kind, { length }]) =>
      countOf(length, kind),
    );
    return [verb, `${counts.join(', ')} (--dry-run prints them)`];
  });
}

/** The rules outside the namespaces of an application, such as those for GitOps, are the ones that a user does not expect. */
function describeReach(joins: readonly Join[]): Fact[] {
  const outside = joins.flatMap(({ request: { grants, namespaces } }) =>
    grants.filter(
      ({ namespace, resource }) =>
        namespaces.length > 0 && resource !== 'namespaces' && !namespaces.includes(namespace ?? ''),
    ),
  );
  const places = groupBy(
    outside,
    ({ group, resource, namespace }) =>
      `${group === '' ? resource : `${resource}.${group}`} in ${namespace === undefined ? 'the whole cluster' : `namespace ${namespace}`}`,
  );
  return [...places].map(([place, grants]) => {
    const uses = [...groupBy(grants, ({ verb }) => verb)].map(([verb, same]) => {
      const names = same.every(({ name }) => name !== undefined)
        ? [...new Set(same.map(({ name = '' }) => name))]
        : [];
      return names.length === 0 ? verb : `${verb} (${formatTruncatedList(names, MAX_NAMED)})`;
    });
    return ['also allows', `${uses.join(', ')} on ${place}`];
  });
}

function listWarnings({ request, plan: { movesSecret, server } }: Join, own: ClusterConnection): Warning[] {
  const warnings: Warning[] = [];
  if (movesSecret)
    warnings.push(
      asWarning(
        'TargetMoved',
        `Secret ${request.account.secret.name} leads to another cluster now, whose account stays`,
      ),
    );
  if (server === own.kube.server)
    warnings.push(
      asWarning(
        'TargetUnreachable',
        `${server} is Drover's own cluster; if the workers use this address for it too, they refuse it unless DROVER_EGRESS_ALLOW lists it`,
      ),
    );
  if (own.local === undefined && LOOPBACK.test(new URL(server).host))
    warnings.push(
      asWarning(
        'TargetUnreachable',
        `a worker in a pod cannot reach ${server}; pass --server with an address that it can`,
      ),
    );
  return warnings;
}
