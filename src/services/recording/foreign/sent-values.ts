/** Visits the values of a request as the replay does, and also its cookies, its Basic login and the literals of GraphQL. */
import { parseJson } from '../../../base/core/index.ts';
import type { Header, RequestMessage } from '../entry.ts';
import { cookiesOf, withCookies } from '../replay/cookies.ts';
import { rewriteCookie } from '../replay/plan.ts';
import type { FoundValue } from '../values/answer-values.ts';
import { fieldAt, type Place, topPlace, type Visit } from '../values/place.ts';
import { rewriteRequest } from '../values/request-values.ts';
import { rewriteValue } from '../values/rewrite.ts';

export const BASIC_LOGIN = topPlace('basic');
const GRAPHQL = /^\s*((mutation|query|fragment)\b[^{]*)?\{\s*[\w.]/;
const LITERAL = /(?:\b(\w+)\s*:\s*)?("[^"\\]*(?:\\.[^"\\]*)*")/g;

const rewriteLiterals = (query: string, place: Place, visit: Visit): string =>
  query.replace(LITERAL, (whole, name = '', literal: string) => {
    const value = String(parseJson(literal) ?? literal.slice(1, -1));
    const replacement = rewriteValue(value, fieldAt(place, name), visit);
    return replacement === value ? whole : whole.slice(0, -literal.length) + JSON.stringify(replacement);
  });

function rewriteAuthorization(text: string, place: Place, visit: Visit): string {
  const [, scheme = '', token = ''] = /^([A-Za-z-]+ )?(.*)/s.exec(text) ?? [];
  if (!/^basic/i.test(scheme)) return scheme + rewriteValue(token, place, visit);
  const [user = '', password = ''] = Buffer.from(token, 'base64').toString().split(/:(.*)/s);
  // An API key may stand in the place of the user.
  const parts = [
    rewriteValue(user, fieldAt(BASIC_LOGIN, password === '' ? 'token' : 'username'), visit),
    rewriteValue(password, fieldAt(BASIC_LOGIN, 'password'), visit),
  ];
  return scheme + Buffer.from(parts.join(':')).toString('base64');
}

export function rewriteSent(request: RequestMessage, visit: Visit): RequestMessage {
  const isInBytes = ({ path }: Place): boolean => request.isBinary && path.startsWith('body');
  const visitText: Visit = (value, place) => {
    if (place.name === 'query' && GRAPHQL.test(value)) return rewriteLiterals(value, place, visit);
    const hasScheme = place.path === 'header authorization' || /^(Bearer|Basic|Token|JWT) \S{12,}$/.test(value);
    return hasScheme ? rewriteAuthorization(value, place, visit) : visit(value, place);
  };
  const rewritten = rewriteRequest(request, (value, place) =>
    isInBytes(place)
      ? Buffer.from(rewriteValue(Buffer.from(value, 'latin1').toString(), place, visitText)).toString('latin1')
      : visitText(value, place),
  );
  return withCookies(
    rewritten,
    new Map([...cookiesOf(request)].map(([name, value]): Header => [name, rewriteCookie(name, value, visitText)])),
  );
}

export function sentValuesOf(request: RequestMessage): readonly FoundValue[] {
  const found: FoundValue[] = [];
  rewriteSent(request, (value, place) => void found.push({ value, place }));
  return found;
}
