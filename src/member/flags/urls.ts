/** Addresses of members: `http://host:port` or `https://host:port`, and nothing more. */
import { socketFileIn } from '../../etcd/endpoint.ts';
import { wrongFlag } from './node-error.ts';

/** Throws a NodeError that names the flag and the URL. */
export function parseUrls(flag: string, text: string): string[] {
  return text.split(',').map((part) => {
    const url = URL.parse(part.trim());
    if (!url) throw wrongFlag(flag, `${JSON.stringify(part)} is not a URL such as https://host:port`);
    if (url.protocol !== 'http:' && url.protocol !== 'https:')
      throw wrongFlag(flag, `${part}: the URL must begin with http:// or https://`);
    if (url.port === '')
      throw wrongFlag(flag, `${part}: the URL needs a port, other than 80 for http and 443 for https`);
    if ((url.pathname !== '/' && url.pathname !== '') || url.search !== '' || url.username !== '') {
      throw wrongFlag(flag, `${part}: the URL must be only ${url.protocol}//host:port`);
    }
    return `${url.protocol}//${url.host}`;
  });
}

/** Where to listen for clients. That may also be a socket that is a file, such as `unix:///run/etcd.sock`. */
export const clientListenUrls = (flag: string, text: string): string[] =>
  text.split(',').flatMap((part) => (socketFileIn(part.trim()) === undefined ? parseUrls(flag, part) : [part.trim()]));

/** Addresses of a member, sorted. Throws what `parseUrls` does. */
export const memberUrls = (texts: readonly string[]): string[] => parseUrls('peer-urls', texts.join(',')).sort();

export const isSecure = (url: string): boolean => url.startsWith('https:');

/** Where to listen or to connect to. */
export function hostAndPort(text: string): { host: string; port: number } {
  const url = new URL(text);
  return { host: url.hostname.replace(/^\[|\]$/g, ''), port: Number(url.port) };
}
