import { Agent as HttpAgent } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { HttpProxyAgent, HttpsProxyAgent } from 'hpagent';

export interface AwsConnection {
  /** PEM certificates to trust instead of the system's. */
  ca?: string | undefined;
  /** An HTTP proxy that allows CONNECT. */
  proxy?: URL | undefined;
  keepAlive?: boolean;
}

/** Aborting a request does not close a tunnel that the proxy has yet to confirm. */
const TUNNEL_TIMEOUT_MS = 30_000;

export function createAgents({ ca, proxy, keepAlive = false }: AwsConnection): {
  httpAgent: HttpAgent;
  httpsAgent: HttpsAgent;
} {
  const options = { keepAlive, ca };
  if (proxy === undefined) return { httpAgent: new HttpAgent(options), httpsAgent: new HttpsAgent(options) };
  const tunnel = { ...options, proxy, timeout: TUNNEL_TIMEOUT_MS };
  return { httpAgent: new HttpProxyAgent(tunnel), httpsAgent: new HttpsProxyAgent(tunnel) };
}
