/** URL of the `drover-server` of a data dir. */
export const serverUrl = ({ server }: { server: number }): string => `http://127.0.0.1:${server}`;
