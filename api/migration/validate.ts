import { parseDuration } from '../core/duration.js';
import { downgradeProblem, type Problem } from '../core/problem.js';
import { cutText } from '../core/text.js';
import { MIGRATION_ANNOTATIONS } from './names.js';
import type { Migration, MigrationSpec } from './schema.js';
import { formatFirstFive } from './stages.js';
import { MIGRATION_RISKS } from './warnings.js';
import type { WarningCode } from '../core/warning.js';

/** Maximum number of clusters in one migration. */
export const MAX_MIGRATION_CLUSTERS = 2000;

/** The signed token carries the entries, and every task carries the token. */
export const MAX_ACCEPTED_RISKS = 50;

const MINUTE_MS = 60_000;
const MAX_TIMEOUT_MS = 24 * 60 * MINUTE_MS;
const LABEL = /^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/;
const SUBDOMAIN = /^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$/;

const error = (path: string, message: string): Problem => ({
  severity: 'error',
  reason: 'ResourceInvalid',
  path,
  message,
});
const warning = (path: string, code: WarningCode, message: string): Problem =>
  downgradeProblem(code, error(path, message));
const quote = (value: string): string => JSON.stringify(cutText(value, 70, '…'));

/** Returns the errors and warnings for a spec (M1.3). Used by the admission webhook, the bridge and the CLI. */
export function validateMigration(
  spec: Partial<MigrationSpec> = {},
  accept: readonly string[] = [],
): Problem[] {
  const { from = '', to = '' } = spec;
  return [
    ...checkLabel('spec.from', from),
    ...checkLabel('spec.to', to),
    ...(from === to
      ? [error('spec.to', `${quote(to)} is the same as spec.from; specify two different hubs`)]
      : []),
    ...checkSelection(spec),
    ...checkTimeout(spec.supportedConfigs?.stageTimeout),
    ...checkAcceptedRisks(spec, accept),
  ];
}

/** Returns the unvalidated entries of the accept annotation (M7.5). */
export const readAcceptedRisks = ({ metadata }: Pick<Migration, 'metadata'>): string[] =>
  (metadata.annotations?.[MIGRATION_ANNOTATIONS.accept] ?? '').split(/[\s,]+/).filter(Boolean);

/**
 * Stage timeouts in milliseconds: `switchMs` for stages in which klusterlets switch hubs, and `stageMs` for the rest.
 */
export function stageTimeouts(spec: MigrationSpec): { stageMs: number; switchMs: number } {
  const given = parseDuration(spec.supportedConfigs?.stageTimeout ?? '');
  // A klusterlet that missed the flip tries another hub after ten minutes.
  return { stageMs: given ?? 5 * MINUTE_MS, switchMs: given ?? 12 * MINUTE_MS };
}

const checkLabel = (path: string, name: string): Problem[] =>
  LABEL.test(name)
    ? []
    : [
        error(
          path,
          `${quote(name)} is not a valid cluster name; use 1 to 63 lowercase letters, digits and "-", with no "-" at either end`,
        ),
      ];

function checkSelection(spec: Partial<MigrationSpec>): Problem[] {
  const { includedManagedClusters: names = [], includedManagedClustersPlacementRef: placement = '' } = spec;
  const path = 'spec.includedManagedClusters';
  const hasList = names.length > 0;
  if (hasList === (placement !== ''))
    return [
      error(
        'spec',
        `${hasList ? 'selects clusters twice' : 'selects no clusters'}; set either includedManagedClusters with at least one name, or includedManagedClustersPlacementRef`,
      ),
    ];
  if (!hasList)
    return SUBDOMAIN.test(placement)
      ? []
      : [
          error(
            `${path}PlacementRef`,
            `${quote(placement)} is not a valid Placement name; specify the name without a namespace`,
          ),
        ];
  const seen = new Set<string>();
  const repeated = new Set<string>();
  for (const name of names) (seen.has(name) ? repeated : seen).add(name);
  if (seen.size > MAX_MIGRATION_CLUSTERS)
    return [
      error(
        path,
        `has ${seen.size} clusters, but at most ${MAX_MIGRATION_CLUSTERS} are allowed; split the migration`,
      ),
    ];
  return [
    ...names.flatMap((name, index) => checkLabel(`${path}[${index}]`, name)),
    ...(repeated.size === 0
      ? []
      : [
          warning(
            path,
            'DuplicateCluster',
            `repeats ${formatFirstFive([...repeated].map(quote))}; each cluster counts once`,
          ),
        ]),
  ];
}

function checkAcceptedRisks(
  { from, includedManagedClusters: listed = [] }: Partial<MigrationSpec>,
  accept: readonly string[],
): Problem[] {
  const path = `annotation ${MIGRATION_ANNOTATIONS.accept}`;
  if (accept.length > MAX_ACCEPTED_RISKS)
    return [
      error(
        path,
        `has ${accept.length} entries, but at most ${MAX_ACCEPTED_RISKS} are allowed; name the source hub to accept a loss for all clusters`,
      ),
    ];
  // Only the source knows what a Placement selects.
  const isSubject = (name: string): boolean =>
    name === from || (listed.length === 0 ? LABEL.test(name) : listed.includes(name));
  return accept
    .filter(
      (entry) =>
        !MIGRATION_RISKS.some(
          (risk) => entry.startsWith(`${risk}:`) && isSubject(entry.slice(risk.length + 1)),
        ),
    )
    .map((entry) =>
      error(
        path,
        `${quote(entry)} matches nothing; use ${MIGRATION_RISKS.join(' or ')}, a colon, and a cluster of the migration or its source hub`,
      ),
    );
}

function checkTimeout(text: string | undefined): Problem[] {
  if (text === undefined) return [];
  const path = 'spec.supportedConfigs.stageTimeout';
  const ms = parseDuration(text);
  if (ms === undefined || ms < 1000 || ms > MAX_TIMEOUT_MS)
    return [error(path, `${quote(text)} is not a duration from 1s to 24h, such as 90s or 15m`)];
  return ms < MINUTE_MS
    ? [
        warning(
          path,
          'ShortStageTimeout',
          `${quote(text)} is less than a minute; a real klusterlet may need longer to switch hubs`,
        ),
      ]
    : [];
}
