/** A takeover only adds keys, so a site that was active before still has those that its successor has revoked (S10.5). */
import { REPORT_KEYS_CONFIG_MAP } from '../../../../api/plan/report/names.js';
import type { KubeObject } from '../../../../kube/object.js';
import type { Survey } from '../../../../restore/takeover/survey.js';
import { describeKeyringLocation, locateKeyring, readInstalledKeyring } from '../backup/keyring.js';
import { readReportKeys } from '../backup/report-keys.js';
import type { SiteSession } from './restore.js';
import { asWarning, type Warning } from '../../../../api/core/warning.js';

const listPublicKeys = (objects: readonly KubeObject[]): string[] =>
  Object.keys(objects.find(({ kind }) => kind === 'ConfigMap')?.['data'] ?? {});

/** They are not removed, because this site's workspaces, placements and reports may need them. */
export async function warnOfRemovedKeys(
  { cluster, namespace }: Pick<SiteSession, 'cluster' | 'namespace'>,
  { sealKeys, reportKeys }: Pick<Survey, 'sealKeys' | 'reportKeys'>,
): Promise<Warning[]> {
  const location = locateKeyring(cluster, namespace);
  const warn = (own: string[], current: string[], where: string): Warning[] => {
    const removed = own.filter((id) => !current.includes(id));
    return removed.length === 0 || current.length === 0
      ? []
      : [
          asWarning(
            'RemovedKeys',
            `${where} has keys that the other site no longer has: ${removed.join(', ')}; if they were revoked there, remove them here too`,
          ),
        ];
  };
  return [
    ...warn(
      Object.keys((await readInstalledKeyring(cluster.kube, location)) ?? {}),
      Object.keys(sealKeys),
      describeKeyringLocation(location),
    ),
    ...warn(
      listPublicKeys(await readReportKeys(cluster.kube, namespace)),
      listPublicKeys(reportKeys),
      `ConfigMap ${namespace}/${REPORT_KEYS_CONFIG_MAP}`,
    ),
  ];
}
