import type { Logger } from 'pino';
import { errorMessage } from '../../api/core/errors.js';
import { readEntriesFile } from '../entries-file.js';
import { openReloadingKeyring } from './keyring.js';
import type { ReloadingKeyring } from './keyring.js';

/**
 * Opens the seal keyring from a file or from the installation's Secret, and waits until it can be read. Without it, a
 * component cannot distinguish genuine tasks from forged ones, so it is not ready.
 *
 * @param options.file if undefined, the Secret is used
 * @param options.parse converts the entries to keys, and throws if they are invalid
 * @param options.onWait called with the reason while waiting
 */
export function openSealKeyring<T>(options: {
  file: string | undefined;
  secret: () => Promise<Record<string, string>>;
  parse: (entries: Record<string, string>) => T;
  log: Logger;
  onWait: (problem: string) => void;
}): Promise<ReloadingKeyring<T>> {
  const { file, secret, parse, log, onWait } = options;
  return openReloadingKeyring({
    read: async () => parse(await (file === undefined ? secret() : readEntriesFile(file))),
    onWait: (error) => {
      log.warn({ err: error }, 'cannot read the seal keys; retrying');
      onWait(`seal keys: ${errorMessage(error)}`);
    },
    onFault: (error) => {
      log.error({ err: error }, 'cannot reload the seal keys; continuing with the previous keys');
    },
  });
}
