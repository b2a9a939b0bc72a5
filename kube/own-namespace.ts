import { readFile } from 'node:fs/promises';

const POD_NAMESPACE_FILE = '/var/run/secrets/kubernetes.io/serviceaccount/namespace';
const DEFAULT_NAMESPACE = 'drover-system';

/** Returns the installation's namespace: the configured one, else the namespace of this pod, else `drover-system`. */
export async function ownNamespace(configured: string | undefined): Promise<string> {
  if (configured !== undefined) return configured;
  const text = (await readFile(POD_NAMESPACE_FILE, 'utf8').catch(() => '')).trim();
  return text === '' ? DEFAULT_NAMESPACE : text;
}
