import { promises } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { expect, it, onTestFinished, vi } from 'vitest';
import { listSessionProcesses } from './process-session.js';

it.runIf(process.platform === 'linux')(
  'does not report an empty session when file descriptors run out [T7.4]',
  async () => {
    const read = vi
      .spyOn(promises, 'readFile')
      .mockRejectedValue(Object.assign(new Error('too many'), { code: 'EMFILE' }));
    syncBuiltinESMExports();
    onTestFinished(() => {
      read.mockRestore();
      syncBuiltinESMExports();
    });
    await expect(listSessionProcesses(process.pid)).rejects.toMatchObject({ code: 'EMFILE' });
  },
);
