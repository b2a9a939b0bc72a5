/**
 * The local environment: a real Kubernetes control plane and a Temporal server on 127.0.0.1, without a container
 * engine, and the functions that manage them.
 */
export { up } from './up.js';
export { down } from './down.js';
export { status } from './status.js';
export { createLocalSignInLink } from './console.js';
export { doctor } from './doctor.js';
export { describeEngine, withCachedEngines } from './binaries/engines.js';
export { buildOpenTofu } from './binaries/binaries.js';
export { readBlockedEndpoints } from './network/blocked-endpoints.js';
export { supervise } from './processes/supervise.js';
export { lookupPrograms } from './binaries/lookup.js';
export { UpInterrupted } from './options.js';
export type { UpOptions, UpResult, ChildCommand } from './options.js';
export type { StatusResult } from './status.js';
export type { DoctorFinding } from './finding.js';
export type { LocalProgress } from './progress.js';
