/** Stores the random tokens with which an installation claims its cluster ID, under the `words` key of a ConfigMap. */
import type { KubeClient } from './client.js';
import { isAlreadyExists, isConflict, KubeError } from './error.js';
import type { KubeObject } from './object.js';

/** Name of the ConfigMap in the installation's namespace. */
export const CLAIM_CONFIG_MAP = 'drover-claim';

type ConfigMap = KubeObject & { data?: Record<string, string> };

/** Reads and writes the claim tokens, newest first. */
export function createClaimTokenStore(options: { kube: KubeClient; namespace: string }): {
  read(): Promise<readonly string[]>;
  write(words: readonly string[]): Promise<boolean>;
} {
  const { kube, namespace } = options;
  const key = { apiVersion: 'v1', kind: 'ConfigMap', namespace, name: CLAIM_CONFIG_MAP };
  let seen: ConfigMap | undefined;
  const parseTokens = (found: ConfigMap | undefined): string[] =>
    (found?.data?.['words'] ?? '').split(' ').filter((word) => word !== '');

  return {
    async read() {
      seen = await kube.get<ConfigMap>(key);
      return parseTokens(seen);
    },
    async write(tokens) {
      const words = tokens.join(' ');
      try {
        seen =
          seen === undefined
            ? await kube.create<ConfigMap>({
                apiVersion: 'v1',
                kind: 'ConfigMap',
                metadata: { namespace, name: CLAIM_CONFIG_MAP },
                data: { words },
              })
            : await kube.replace<ConfigMap>({ ...seen, data: { ...seen.data, words } });
        return true;
      } catch (error) {
        if (isAlreadyExists(error) || isConflict(error)) return false;
        throw error;
      }
    },
  };
}

/** Whether an error means that the installation is not permitted to store its claim tokens. */
export const isClaimStoreUnavailable = (error: unknown): boolean =>
  error instanceof KubeError && [403, 404].includes(error.code);
