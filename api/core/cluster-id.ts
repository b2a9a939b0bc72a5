/** Id of a cluster: the first eight characters of the uid of its kube-system namespace (S6.2). */
export function clusterId(kubeSystemUid: string): string {
  return kubeSystemUid.slice(0, 8);
}
