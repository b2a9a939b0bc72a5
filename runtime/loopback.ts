const LOOPBACK = /^(localhost|127(\.\d{1,3}){3}|::1|\[::1\])$/;

/** Whether a host is a loopback name or address. IPv6 may have the brackets that `URL.hostname` keeps. */
export const isLoopbackHost = (host: string): boolean => LOOPBACK.test(host);

/** Whether a request to this URL may carry credentials: it uses TLS, or does not leave the machine. */
export const isConfidentialUrl = ({ protocol, hostname }: URL): boolean =>
  protocol === 'https:' || (protocol === 'http:' && isLoopbackHost(hostname));
