/** `drover/client`: runs DR plans through the Kubernetes API. */
export { createClient } from './client.js';
export { DroverError, type DroverErrorCode } from './errors.js';
export type * from './types.js';
