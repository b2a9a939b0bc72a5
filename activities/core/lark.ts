/** Custom bots of Lark and Feishu. */
import { createHmac } from 'node:crypto';

/**
 * Signature of Lark's custom bots: HMAC-SHA256 of nothing, with the key `timestamp + "\n" + secret`, in base64. Valid for
 * an hour around the timestamp, in seconds.
 */
export function signLark(secret: string, time: Date): { timestamp: string; sign: string } {
  const timestamp = String(Math.floor(time.getTime() / 1000));
  return { timestamp, sign: createHmac('sha256', `${timestamp}\n${secret}`).digest('base64') };
}

/** More messages than a bot may send in a minute. */
export const LARK_TOO_MANY = 11232;

/** What a bot says of a message, in the body of its 200: it was taken only where this is 0. */
export function larkCode(text: string): number | undefined {
  try {
    const body = JSON.parse(text) as { code?: unknown; StatusCode?: unknown } | null;
    const code = body?.code ?? body?.StatusCode;
    return typeof code === 'number' ? code : undefined;
  } catch {
    return undefined;
  }
}
