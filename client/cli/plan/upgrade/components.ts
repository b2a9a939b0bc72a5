/** Finds bridges and workers and their versions, from Temporal's pollers and from Deployments. */
import type { KubeClient } from '../../../../kube/client.js';
import { ignoring, isForbidden } from '../../../../kube/error.js';
import type { KubeObject } from '../../../../kube/object.js';
import { parseVersion } from '../../../../local/binaries/program-version.js';
import type { Pollers } from '../../../../temporal/runs.js';

/** A group of bridge or worker processes, or a Deployment. */
export interface FoundComponent {
  program: 'bridge' | 'worker';
  /** `Temporal`, or `Deployment NAMESPACE/NAME`. */
  where: string;
  /** Absent if it cannot be determined. */
  version?: string;
  /** The build ID, for processes that Temporal has seen. */
  build?: string;
  /** Whether runs are pinned to that build. */
  isPinning?: boolean;
  /** The number of processes that polled Temporal in the last five minutes, or a Deployment's desired replicas. */
  processes: number;
  /** When one of the processes last polled Temporal. */
  lastSeen?: string;
}

type Deployment = KubeObject & {
  spec?: { replicas?: number; template?: { spec?: { containers?: { image?: string }[] } } };
};

const NAME = 'app.kubernetes.io/name';
const COMPONENT = 'app.kubernetes.io/component';
const VERSION = 'app.kubernetes.io/version';

/** Converts Temporal's pollers to components. A build ID starts with its version, unless it was overridden. */
export const componentsFromPollers = (pollers: readonly Pollers[]): FoundComponent[] =>
  pollers.map(({ program, build, isPinning, processes, lastSeen }) => {
    const version = extractVersion(build);
    return {
      program,
      where: 'Temporal',
      ...(version !== undefined && { version }),
      ...(build !== undefined && { build }),
      ...(program === 'worker' && { isPinning }),
      processes,
      ...(lastSeen !== undefined && { lastSeen: lastSeen.toISOString() }),
    };
  });

/**
 * Lists the bridge and worker Deployments. Returns undefined if the user is not allowed to list them.
 *
 * @throws KubeError if the API server does not respond
 */
export async function listDeployedComponents(
  kube: Pick<KubeClient, 'list'>,
): Promise<FoundComponent[] | undefined> {
  const listed = await kube
    .list<Deployment>({ apiVersion: 'apps/v1', kind: 'Deployment' }, { labelSelector: `${NAME}=drover` })
    .catch(ignoring(isForbidden));
  return listed?.items.flatMap((deployment) => componentFromDeployment(deployment) ?? []);
}

function componentFromDeployment({ metadata, spec }: Deployment): FoundComponent | undefined {
  const program = metadata.labels?.[COMPONENT];
  if (program !== 'bridge' && program !== 'worker') return undefined;
  const image = spec?.template?.spec?.containers?.[0]?.image;
  // Prefer the image tag, because the version label may be stale.
  const version =
    extractVersion(/:([^/@]+)(@|$)/.exec(image ?? '')?.[1]) ?? extractVersion(metadata.labels?.[VERSION]);
  return {
    program,
    where: `Deployment ${metadata.namespace}/${metadata.name}`,
    ...(version !== undefined && { version }),
    processes: spec?.replicas ?? 1,
  };
}

/** Extracts a leading version from a string. Returns undefined for a string such as `blue`. */
function extractVersion(text: string | undefined): string | undefined {
  if (text === undefined || !/^v?\d+\.\d+\.\d+/.test(text)) return undefined;
  return parseVersion(text.replace(/[-+].*$/, ''));
}
