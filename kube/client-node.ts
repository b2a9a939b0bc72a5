/**
 * The parts of the official client that Drover uses, which support every credential type of a kubeconfig. Lazy imports
 * must go through this module so that bundles include only these parts.
 */
export { HttpMethod, KubeConfig, RequestContext } from '@kubernetes/client-node';
