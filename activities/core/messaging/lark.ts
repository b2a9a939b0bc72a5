/** Helpers for Lark and Feishu custom bots. */
import { createHmac } from 'node:crypto';

/**
 * Computes the signature for a Lark custom bot: the base64 HMAC-SHA256 of an empty message with the key `timestamp +
 * "\n" + secret`. The timestamp is in seconds, and the signature is valid within an hour of it.
 */
export function signLark(secret: string, time: Date): { timestamp: string; sign: string } {
  const timestamp = String(Math.floor(time.getTime() / 1000));
  return { timestamp, sign: createHmac('sha256', `${timestamp}\n${secret}`).digest('base64') };
}

/** Error code for exceeding a bot's per-minute rate limit. */
export const LARK_TOO_MANY = 11232;

/** Reads the result code from the body of a bot's 200 response. The message was accepted only if the code is 0. */
export function larkCode(text: string): number | undefined {
  try {
    const body = JSON.parse(text) as { code?: unknown; StatusCode?: unknown } | null;
    const code = body?.code ?? body?.StatusCode;
    return typeof code === 'number' ? code : undefined;
  } catch {
    return undefined;
  }
}
