/** What the console's server and its pages exchange to refresh an OIDC token (O10.14). */

/** Every response to a session with a refresh token has this header: the milliseconds until a refresh is due. */
export const REFRESH_HEADER = 'x-drover-refresh-in';

/** The reason of a 401 that a refresh repairs. The server has not acted on the request. */
export const REFRESH_NEEDED = 'RefreshNeeded';

export interface RefreshRequest {
  /** Reports whether a refresh is due, without using the refresh token. */
  isDryRun?: boolean;
}

export interface RefreshResult {
  isDue: boolean;
}
