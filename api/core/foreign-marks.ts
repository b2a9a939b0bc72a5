/** Labels and annotations that other tools put on the objects that they create. */

interface Marked {
  labels?: Record<string, string>;
  annotations?: Record<string, string>;
}

/** Labels or annotations that backup tools put on restored objects. */
const RESTORE_KEYS = ['velero.io/restore-name', 'velero.io/backup-name'];
const RESTORE_PREFIXES = ['k10.kasten.io/'];

/** Labels or annotations that GitOps tools use to track the objects they apply. */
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

/** The GitOps tracking label or annotation of an object, if it has one. */
export const findGitOpsTrackingKey = ({ labels, annotations }: Marked): string | undefined =>
  Object.keys({ ...labels, ...annotations }).find((key) => TRACKING_KEYS.includes(key));

/** Keys that a plain Helm install sets. Helm does not reapply objects automatically. */
const HELM_KEYS: ReadonlySet<string> = new Set(['meta.helm.sh/release-name', 'app.kubernetes.io/instance']);

/** Whether an object is managed by a GitOps tool, which reapplies it automatically. */
export function isGitOps(metadata: Marked): boolean {
  const keys = Object.keys({ ...metadata.labels, ...metadata.annotations }).filter((key) =>
    TRACKING_KEYS.includes(key),
  );
  const isPlainHelm = keys.includes('meta.helm.sh/release-name') && keys.every((key) => HELM_KEYS.has(key));
  return keys.length > 0 && !isPlainHelm;
}

/** Further keys by which those tools find the objects to prune. */
const PRUNING_KEY =
  /^(applyset\.kubernetes\.io\/part-of$|argocd\.argoproj\.io\/installation-id$|(kustomize|helm)\.toolkit\.fluxcd\.io\/namespace$|meta\.helm\.sh\/|kapp\.k14s\.io\/|objectset\.rio\.cattle\.io\/)/;

/** For a copy in another cluster, whose own tool would take it for an object that has left Git, and delete it. */
export function withoutTrackingKeys({ labels, annotations }: Marked): Marked {
  const strip = (marks: Marked['labels']): Marked['labels'] =>
    marks &&
    Object.fromEntries(
      Object.entries(marks).filter(([key]) => !TRACKING_KEYS.includes(key) && !PRUNING_KEY.test(key)),
    );
  return { labels: strip(labels), annotations: strip(annotations) };
}

/** The label or annotation that a restore tool has put on an object, if any. */
export const findRestoreKey = ({ labels, annotations }: Marked): string | undefined =>
  Object.keys({ ...labels, ...annotations }).find(
    (name) => RESTORE_KEYS.includes(name) || RESTORE_PREFIXES.some((prefix) => name.startsWith(prefix)),
  );
