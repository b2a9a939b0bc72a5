import { createLogReader } from '../../../../api/terraform/engine/log.js';
import { requireServerSuccess, type TfServerClient } from '../server/client.js';

/** Reads the logs of the run with the given uid from drover-server. */
export const createServerLogReader = (
  client: Pick<TfServerClient, 'request'>,
  run: string,
  operations?: readonly string[],
): ReturnType<typeof createLogReader> =>
  createLogReader(
    async (path) => {
      const response = await client.request('GET', path);
      return response.status === 404 ? undefined : requireServerSuccess(response).bytes;
    },
    run,
    operations,
  );
