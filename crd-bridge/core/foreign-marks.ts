/** What other tools leave on objects that they make. */

interface Marked {
  labels?: Record<string, string>;
  annotations?: Record<string, string>;
}

/** Labels or annotations that backup tools leave on what they restore. */
const RESTORE_KEYS = ['velero.io/restore-name', 'velero.io/backup-name'];
const RESTORE_PREFIXES = ['k10.kasten.io/'];

/** Labels or annotations by which GitOps tools track what they apply. */
const TRACKING_KEYS = [
  'argocd.argoproj.io/tracking-id',
  'argocd.argoproj.io/instance',
  'app.kubernetes.io/instance',
  'kustomize.toolkit.fluxcd.io/name',
  'helm.toolkit.fluxcd.io/name',
  'meta.helm.sh/release-name',
  'config.k8s.io/owning-inventory',
  'kapp.k14s.io/app',
  'objectset.rio.cattle.io/id',
];

/** The label or annotation by which a GitOps tool tracks an object, if one does. */
export const trackingKey = ({ labels, annotations }: Marked): string | undefined =>
  Object.keys({ ...labels, ...annotations }).find((key) => TRACKING_KEYS.includes(key));

/** Marks that Helm leaves on what a person installs with it; nothing applies that again by itself. */
const HELM_KEYS: ReadonlySet<string> = new Set(['meta.helm.sh/release-name', 'app.kubernetes.io/instance']);

/** Whether an object is tracked by a GitOps tool, which applies what it keeps again by itself. */
export function isGitOps(metadata: Marked): boolean {
  const keys = Object.keys({ ...metadata.labels, ...metadata.annotations }).filter((key) =>
    TRACKING_KEYS.includes(key),
  );
  const isPlainHelm = keys.includes('meta.helm.sh/release-name') && keys.every((key) => HELM_KEYS.has(key));
  return keys.length > 0 && !isPlainHelm;
}

/** The label or annotation by which a restore tool marks an object, if one does. */
export const restoreKey = ({ labels, annotations }: Marked): string | undefined =>
  Object.keys({ ...labels, ...annotations }).find(
    (name) => RESTORE_KEYS.includes(name) || RESTORE_PREFIXES.some((prefix) => name.startsWith(prefix)),
  );
