/** Chat services report most errors in the body of a 2xx response, so the status alone does not show delivery. */
import { isObject } from '../../../api/core/json.js';
import { LARK_TOO_MANY, larkCode } from './lark.js';
import type { MessagingService } from './requests.js';

/** A message that the service did not accept. */
export interface ServiceRejection {
  /** Whether the service is busy or rate limiting, so that a retry may succeed. */
  isTemporary: boolean;
  /** Describes the response of a successful delivery. */
  expected: string;
}

const SYSTEM_BUSY = -1;
/** Besides {@link SYSTEM_BUSY}, these are the codes for too many messages or concurrent calls. */
const TEMPORARY_CODES = {
  WeCom: [SYSTEM_BUSY, 45_009, 45_033],
  DingTalk: [SYSTEM_BUSY, 130_101, 410_100, 660_026],
};

/** Checks the body of a 2xx response. Returns undefined if the service accepted the message. */
export function findServiceRejection(service: MessagingService, body: string): ServiceRejection | undefined {
  const rejection = (success: string, isTemporary = false): ServiceRejection => ({
    isTemporary,
    expected: `${service} returns ${success} when it accepts a message`,
  });
  switch (service) {
    case 'Slack':
      return undefined;
    case 'Lark': {
      const code = larkCode(body);
      return code === 0 ? undefined : rejection('code 0', code === LARK_TOO_MANY);
    }
    case 'WeCom':
    case 'DingTalk': {
      const code = readField(body, 'errcode');
      const isTemporary = TEMPORARY_CODES[service].some((known) => known === code);
      return code === 0 ? undefined : rejection('errcode 0', isTemporary);
    }
    case 'Teams':
      // A workflow responds with an empty body, and a connector with "1".
      if (['', '1'].includes(body.trim())) return undefined;
      return rejection('an empty body or 1', /HTTP error (429|5\d\d)\b/.test(body));
    case 'PagerDuty':
      return readField(body, 'status') === 'success' ? undefined : rejection('the status "success"');
  }
}

function readField(json: string, name: string): unknown {
  try {
    const body: unknown = JSON.parse(json);
    return isObject(body) ? body[name] : undefined;
  } catch {
    return undefined;
  }
}
