/** How status, comments and commands describe kept variables (T14.5). */
import { groupBy } from '../core/group-by.js';
import type { KeptVariableUse } from './schema/kept-variables.js';

const USES: Record<KeptVariableUse['use'], string> = {
  Used: 'uses',
  Omitted: 'is of a pull request, so it lacks the secret or environment',
  Replaced: 'sets another value for',
  Undone: 'undoes',
};

/** Returns phrases such as `uses variable "active" of execution "failover-1"`. */
export function describeKeptVariableUses(uses: readonly KeptVariableUse[] = []): string[] {
  const groups = groupBy(uses, ({ use, execution }) => `${use} ${execution}`);
  return [...groups.values()].flatMap(([first, ...rest]) =>
    first === undefined
      ? []
      : `${USES[first.use]} ${formatVariableNames([first, ...rest])} of execution "${first.execution}"`,
  );
}

export const formatVariableNames = (variables: readonly { key: string }[]): string =>
  `variable${variables.length === 1 ? '' : 's'} ${variables.map(({ key }) => JSON.stringify(key)).join(', ')}`;

export const formatReleaseCommand = (
  { name, namespace = 'default' }: { name: string; namespace?: string | undefined },
  variables: readonly { key: string }[],
): string =>
  `drover tf release-variables ${name} -n ${namespace} ${variables.map(({ key }) => `--variable ${key}`).join(' ')} --reason TEXT`;

export const describeInherited = (kept: readonly KeptVariableUse[]): string =>
  `still uses ${formatVariableNames(kept)} of plan "${kept[0]?.plan ?? ''}"; set the value that this plan needs in terraform.variables or, for a failback, name this plan in spec.reversedBy of that one`;
