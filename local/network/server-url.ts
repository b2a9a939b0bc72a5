/** URL of the `drover-server` of a data dir. */
export const serverUrl = ({ server }: { server: number }): string => `http://127.0.0.1:${server}`;

/** The address of the local console. It rejects any other host name, including `localhost`. */
export const consoleUrl = (ports: { console: number }): string => `http://127.0.0.1:${ports.console}`;
