/** What the environment of a process needs, so that its outside calls reach the stubs. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Authority, TRUST_STORE_PASSWORD } from '../network/certificates.ts';
import type { Endpoint, Variables } from '../program.ts';

const CERTIFICATE_VARIABLES = ['SSL_CERT_FILE', 'NODE_EXTRA_CA_CERTS', 'REQUESTS_CA_BUNDLE', 'CURL_CA_BUNDLE', 'AWS_CA_BUNDLE'];
/** Turns off the optimizing JIT, which does not pay off in short runs, and the hsperfdata file in /tmp, which would force restarts. */
const QUICK_JAVA_START = '-XX:TieredStopAtLevel=1 -XX:-UsePerfData';

export interface TrustFiles {
  readonly certificate: string;
  readonly javaStore: string;
}

/** Writes the files under the prefix `root`. The returned paths do not include that prefix. */
export function writeTrustFiles(authority: Authority, root: string, folder: string): TrustFiles {
  mkdirSync(root + folder, { recursive: true });
  const files = { certificate: join(folder, 'authority.pem'), javaStore: join(folder, 'authority.jks') };
  writeFileSync(root + files.certificate, authority.certificate.toString());
  writeFileSync(root + files.javaStore, authority.trustStore());
  return files;
}

/** `proxy` is null in the fence. */
export function withOutsideCalls(env: Variables, { certificate, javaStore }: TrustFiles, proxy: Endpoint | null): Variables {
  const proxyUrl = `http://${proxy?.host}:${proxy?.port}`;
  const javaOptions = [
    `-Djavax.net.ssl.trustStore=${javaStore}`,
    '-Djavax.net.ssl.trustStoreType=JKS',
    `-Djavax.net.ssl.trustStorePassword=${TRUST_STORE_PASSWORD}`,
    ...(proxy === null
      ? []
      : ['http', 'https'].flatMap((scheme) => [`-D${scheme}.proxyHost=${proxy.host}`, `-D${scheme}.proxyPort=${proxy.port}`])),
  ];
  return {
    ...env,
    ...Object.fromEntries(CERTIFICATE_VARIABLES.map((name) => [name, certificate])),
    ...(proxy !== null && {
      HTTP_PROXY: proxyUrl,
      HTTPS_PROXY: proxyUrl,
      http_proxy: proxyUrl,
      https_proxy: proxyUrl,
      NODE_USE_ENV_PROXY: '1',
    }),
    // The service's own options come after QUICK_JAVA_START, so they override it.
    JAVA_TOOL_OPTIONS: [QUICK_JAVA_START, env.JAVA_TOOL_OPTIONS ?? [], javaOptions].flat().join(' '),
  };
}
