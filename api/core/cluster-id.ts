/** A cluster's ID is the first eight characters of the UID of its kube-system namespace (S6.2). */
export function clusterId(kubeSystemUid: string): string {
  return kubeSystemUid.slice(0, 8);
}
