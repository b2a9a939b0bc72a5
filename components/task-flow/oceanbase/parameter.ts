import { builders, defineResource, pending, Secret } from 'drover/operator';
import type { ReadContext } from 'drover/operator';
import { isSameParameterValue } from './database/parameter-values.js';
import { ignoreFailures } from './failures.js';
import {
  clusterNameOf,
  connectToOwnCluster,
  listSiblings,
  MAX_RETRY,
  oldestFirst,
  ownClusterWatch,
} from './relations.js';
import { OBParameter } from './kinds/cluster.js';
import { sameRule, UNUSED_FIELD } from './rules.js';

const { task, flow } = builders(OBParameter);

const allHave = (rows: readonly { value: string }[], wanted: string): boolean =>
  rows.length > 0 && rows.every(({ value }) => isSameParameterValue(value, wanted));

const setParameter = task('set obparameter', {
  async run(c) {
    const { name, value } = c.spec.parameter;
    const db = await connectToOwnCluster(c);
    const isSet = async (): Promise<boolean> => allHave(await db.read('parameters', name), value);
    if (await isSet()) return undefined;
    // The servers pick up a new value one by one.
    const sent = `${c.key} ${value}`;
    if (c.notes !== sent) await db.run(c, 'set parameter', { name, value });
    return (await isSet())
      ? undefined
      : pending(`not every server reports the new ${name} yet`, { notes: sent });
  },
});

/**
 * Returns the name of another OBParameter that takes precedence for the same parameter: the one that the OBCluster
 * owns, otherwise the oldest.
 */
async function findConflictingParameter(c: ReadContext<typeof OBParameter>): Promise<string | undefined> {
  const all = (await listSiblings(c, OBParameter)).filter(
    ({ spec }) => spec.parameter.name === c.spec.parameter.name,
  );
  const first = all.find(({ metadata }) => metadata.ownerReferences?.length) ?? all.toSorted(oldestFirst)[0];
  return first?.metadata.name === c.name ? undefined : first?.metadata.name;
}

export const parameter = defineResource(OBParameter, {
  initial: 'new',
  idle: ['matched', 'new', 'pending ob'],
  reads: [Secret],
  watch: [
    {
      ...ownClusterWatch,
      concerns: (cluster, object) =>
        object.status?.status === 'pending ob' && ownClusterWatch.concerns(cluster, object),
    },
  ],
  lane: clusterNameOf,
  maxRetry: MAX_RETRY,
  edits: {
    'spec.parameter': 'applied',
    ...sameRule(UNUSED_FIELD, 'spec.clusterName', 'spec.clusterId', 'spec.tenantName', 'spec.tenantId'),
  },
  admission: {
    validate: ({ tenantName = '' }) =>
      ['', 'sys'].includes(tenantName)
        ? []
        : [
            {
              path: 'spec.tenantName',
              reason: 'UnsupportedField',
              message: `is "${tenantName}"; only cluster-level parameters are supported`,
            },
          ],
  },
  async observe(c) {
    const db = await connectToOwnCluster(c);
    const found = await ignoreFailures(['NotBootstrapped'], db.read('parameters', c.spec.parameter.name));
    const rows = found ?? [];
    const rival = allHave(rows, c.spec.parameter.value) ? undefined : await findConflictingParameter(c);
    return { facts: { isBootstrapped: found !== undefined, rows, rival }, status: { parameter: rows } };
  },
  select({ status, spec, facts: { isBootstrapped, rows, rival } }) {
    if (!isBootstrapped)
      return status === 'pending ob' ? pending('the database is not bootstrapped yet') : 'pending ob';
    if (rows.length === 0)
      return pending(`spec.parameter.name is "${spec.parameter.name}"; the database has no such parameter`, {
        reason: 'UnknownParameter',
      });
    if (rival !== undefined)
      return pending(
        `spec.parameter.name is "${spec.parameter.name}", which OBParameter "${rival}" already sets; delete one of the two`,
        { reason: 'ParameterConflict' },
      );
    return allHave(rows, spec.parameter.value) ? 'matched' : 'not match';
  },
  flows: [flow('set ob parameter', { on: 'not match', tasks: [setParameter] })],
});
