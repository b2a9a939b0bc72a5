import { availableParallelism, totalmem } from 'node:os';

const MIB = 2 ** 20;
/** Left to the worker itself. */
const RESERVED_BYTES = 512 * MIB;
/** A runner, an engine and one large provider. */
const BYTES_PER_OPERATION = 512 * MIB;

/** The memory limit of this process's control group, or else the machine's memory. */
const readMemoryLimit = (): number => Math.min(totalmem(), process.constrainedMemory() || Infinity);

/** Engines spend more time waiting for the network than using the CPU, so memory is often what limits them. */
export function defaultMaxOperations(cpus = availableParallelism(), memoryBytes = readMemoryLimit()): number {
  const byMemory = Math.floor((memoryBytes - RESERVED_BYTES) / BYTES_PER_OPERATION);
  return Math.max(1, Math.min(Math.max(4, 2 * cpus), byMemory));
}
