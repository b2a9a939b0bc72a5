import { afterAll } from 'vitest';

// Vitest ends its workers with a signal, which would lose the last calls. See scripts/coverage/preload.cjs.
afterAll(() => (globalThis as { flushCoverage?: () => void }).flushCoverage?.());
