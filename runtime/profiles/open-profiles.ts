import type { Logger } from 'pino';
import type { AuthorizeProfile, ProfileServer } from './profile-server.js';

/** Starts the profile server if a port is configured, and loads its code only in that case. */
export async function openProfiles(options: {
  port: number | undefined;
  name: string;
  authorize: AuthorizeProfile;
  log: Pick<Logger, 'info' | 'warn'>;
}): Promise<{ ports: number[]; close: ProfileServer['close'] }> {
  const { port } = options;
  if (port === undefined) return { ports: [], close: () => Promise.resolve() };
  const { serveProfiles } = await import('./profile-server.js');
  const server = await serveProfiles({ ...options, port });
  return { ports: [server.port], close: () => server.close() };
}
