import type { DRPolicy, KindRule } from '../../../../api/plan/schema/policy.js';
import { fieldLines, timeWithAge } from '../../core/render/fields.js';
import { oneLine } from '../../core/render/text.js';
import { age } from '../../core/render/time.js';
import type { DescribeOptions } from './describe-execution.js';

/** Renders a policy: which plans it applies to, and what it allows them to do. */
export function describePolicy({ metadata, spec }: DRPolicy, { style, now }: DescribeOptions): string[] {
  const list = (values: readonly string[] | undefined, absent: string): string =>
    values === undefined ? absent : values.map(oneLine).join(', ') || 'none';
  const { creationTimestamp } = metadata;
  const lines = fieldLines(
    [
      ['Policy', style.bold(metadata.name)],
      ['For plans in', list(spec.namespaces, 'all namespaces')],
      ['Accounts', list(spec.serviceAccounts, 'any that the author and the requester may use')],
      ['Hosts', list(spec.hosts, 'any that the worker egress policy allows')],
      ['API servers', list(spec.clusters, 'any that is reachable')],
      ['Allows', list(spec.allow, 'no escalation')],
      [
        'Kinds',
        spec.kinds === undefined ? 'any that the ServiceAccount may use, except escalations' : undefined,
      ],
      ['Created', timeWithAge(creationTimestamp, age(creationTimestamp, now))],
    ],
    style,
  );
  if (spec.kinds === undefined) return lines;
  return [...lines, '', style.dim('Kinds:'), ...spec.kinds.map((rule) => `  ${ruleText(rule)}`)];
}

function ruleText({ apiGroups, kinds, operations, namespaces }: KindRule): string {
  const groups = apiGroups.map((group) => (group === '' ? 'core' : oneLine(group))).join(', ');
  const where = namespaces === undefined ? '' : ` in ${namespaces.map(oneLine).join(', ')}`;
  return `${operations?.join(', ') ?? 'any operation'} on ${kinds.map(oneLine).join(', ')} of ${groups}${where}`;
}
