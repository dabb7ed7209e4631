/** The addresses of OpenID providers in a project's variables. */
import type { Variables } from '../../definition/index.ts';

const PROVIDER_NAME = /OIDC|OPENID|KEYCLOAK|AUTHORITY|(AUTH|SSO).*ISSUER|^ISSUER/i;
const PROVIDER_URL = /\/realms\/|\/openid-configuration/;
const OWN_NAME = /REDIRECT|CALLBACK|^((APP|SERVER|HTTP|BASE|PUBLIC|SITE|API|NEXTAUTH)_)*(PORT|URL)$/i;

/** The fence listens at their ports. A service may be its own issuer, so an address with one of its ports is left out. */
export function findIssuers(variables: Variables, usualPort: number | undefined): readonly string[] {
  const all = Object.entries(variables);
  const ownPorts = [String(usualPort), ...all.flatMap(([name, value]) => (OWN_NAME.test(name) && /(?:^|:)(\d+)/.exec(value)?.[1]) || [])];
  return all
    .filter(([name, value]) => (PROVIDER_NAME.test(name) || PROVIDER_URL.test(value)) && /^https?:/.test(value) && URL.canParse(value))
    .flatMap(([, value]) => (ownPorts.includes(new URL(value).port) ? [] : value));
}
