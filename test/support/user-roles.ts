import { readFile } from 'node:fs/promises';
import { parseAllDocuments } from 'yaml';
import type { KubeClient } from '../../kube/client.js';
import { applyObject } from '../../local/apply.js';

/** Installs the ClusterRoles for users, which a local stack does not have. */
export async function installUserRoles(kube: KubeClient): Promise<void> {
  for (const document of parseAllDocuments(await readFile('deploy/rbac/users.yaml', 'utf8')))
    await applyObject(kube, document.toJSON() as Parameters<typeof applyObject>[1]);
}
