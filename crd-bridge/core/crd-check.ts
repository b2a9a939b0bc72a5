import { errorMessage } from '../../api/core/errors.js';
import { diffCrds, missingStatusFields } from '../../api/core/schemas/crd-diff.js';
import type { CrdDifference } from '../../api/core/schemas/crd-diff.js';
import type { KindDescriptor } from '../../api/core/kind-descriptor.js';
import { formatTruncatedList } from '../../api/core/text.js';
import type { KubeClient } from '../../kube/client.js';
import { createOpenApi } from '../../kube/openapi.js';
import type { Log } from './log.js';

/** Maximum number of fields named in a message. */
const MAX_NAMED = 3;

/** Instructions for updating the CRDs. */
const APPLY_CRDS_HINT =
  'apply the CRDs of this release: kubectl apply --server-side --force-conflicts -f deploy/crds, in the directory of the Drover package (Helm does this unless crds.install is false)';

/**
 * Checks that the installed CRDs have every field that this bridge writes. The API server silently prunes unknown
 * fields, so a revert would not know what to undo. Missing fields that only users write, and newer CRDs, are only
 * logged.
 *
 * @returns a check that resolves to the reason why nothing may start, or to undefined if no field is missing or the
 *   CRDs cannot be read
 */
export function createCrdCheck(parts: {
  kube: Pick<KubeClient, 'raw'>;
  kinds: readonly KindDescriptor[];
  log: Log;
}): () => Promise<string | undefined> {
  const { kube, log } = parts;
  // Another project's CRDs vary between releases, and must not block the other systems.
  const kinds = parts.kinds.filter(({ foreign }) => foreign === undefined);
  const versionOf = ({ group, version }: KindDescriptor): string => `${group}/${version}`;
  const openApi = createOpenApi(kube, (schemas, apiVersion) =>
    diffCrds(
      kinds.filter((kind) => versionOf(kind) === apiVersion),
      schemas,
    ),
  );
  let lastMessage = '';
  const logIfChanged = (level: 'info' | 'warn', message: string): void => {
    if (message !== lastMessage) log[level]({}, message);
    lastMessage = message;
  };

  return async () => {
    let gaps: CrdDifference[];
    try {
      const read = await Promise.all([...new Set(kinds.map(versionOf))].map((one) => openApi.of(one)));
      gaps = read.flatMap((found) => found ?? []);
    } catch (error) {
      logIfChanged('warn', `cannot check whether the CRDs match this release: ${errorMessage(error)}`);
      return undefined;
    }
    const lost = describeGaps(gaps, missingStatusFields);
    if (lost !== '')
      return `the installed CRDs are older than this bridge, so fields that it writes would be dropped: ${lost}; ${APPLY_CRDS_HINT}; executions then start automatically`;
    const lacking = describeGaps(gaps, ({ lacks }) => lacks);
    if (lacking !== '')
      logIfChanged(
        'warn',
        `the installed CRDs are older than this bridge, so fields that users set are dropped: ${lacking}; ${APPLY_CRDS_HINT}`,
      );
    else if (gaps.some(({ state }) => state === 'newer'))
      logIfChanged('info', 'the installed CRDs are newer than this bridge, which is harmless');
    return undefined;
  };
}

/** Lists each kind with some of its missing paths. Empty if none are missing. */
function describeGaps(
  gaps: readonly CrdDifference[],
  pathsOf: (gap: CrdDifference) => readonly string[],
): string {
  return gaps
    .flatMap((gap) => {
      const paths = pathsOf(gap);
      if (paths.length === 0) return [];
      return [`${gap.kind} lacks ${formatTruncatedList(paths, MAX_NAMED)}`];
    })
    .join('; ');
}
