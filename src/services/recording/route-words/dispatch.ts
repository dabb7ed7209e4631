/** Finds the words by which a service chooses the handler of a request where the path does not, as in `json.php?func=put_invoice`. */
import { percentDecode } from '../../../base/core/index.ts';
import { pathnameOf, type RequestMessage } from '../entry.ts';
import { looksGenerated } from '../values/place.ts';
import { fieldsOf } from '../values/request-values.ts';
import { isActionWord } from './endpoint-names.ts';
import { isSecretName, singular, splitWords } from './words.ts';

const SHARED_PATH = /^\/$|[/_-](index|main|api|ajax|(json|xml)?rpc|json|xml|soap|ws|rest|graphql|service|server|v\d+)(\.\w+)?\/?$/i;
const SCRIPT = /\.(php|cgi|pl|aspx?|ashx|jsp|do|html)$/;
const ACTION_FIELD = /(^|[_@-]|sub|soap)(action|operation)$|^(cmd|do|op|intent)$|^x-.*-(target|event|topic)$/i;
/** On a path with one purpose, these may hold data, such as the `method` of a payment. */
const HANDLER_FIELD = /^(method|func|\w*function|fn|command|act|sa|task|route|controller|module|handler|option)$/i;
const TEXT_FIELD = /name|title|text|subject|message|comment|search|query|^[qs]$/i;

export const isVerb = (word = ''): boolean => isActionWord(word) || /^(put|save|insert|move|copy|rename|log(in|out))$/.test(word);

export const hasSharedPath = ({ path }: RequestMessage): boolean => SHARED_PATH.test(pathnameOf(path)) && !path.includes('rest_route=');

/** Unlike `looksGenerated`, it accepts `login2` and `getAPIKey`, and suspects short texts and those that nobody can pronounce. */
export const mayHoldToken = (text: string): boolean =>
  text
    .split(/[^A-Za-z\d]+|xml|html|http/)
    .filter((part) => !isVerb(splitWords(part)[0]) || /\d{2}/.test(part))
    .some((part) => looksGenerated(part.replace(/\d$/, '')) || /^(?=.{4}).*\d\D|[b-df-hj-np-tv-xz]{6}/.test(part));

/** The value of an unknown field may be the user's data. So it counts only if all its words are verbs or `tableWords`. */
export function dispatchWordsOf(request: RequestMessage, tableWords: ReadonlySet<string> = new Set()): readonly string[] {
  const [pathname, isShared] = [pathnameOf(request.path), hasSharedPath(request)];
  const query = new URLSearchParams(request.path.slice(pathname.length).replaceAll(';', '&'));
  const body = fieldsOf({ ...request, path: '/' });
  const isDispatched = isShared || SCRIPT.test(pathname);
  const selects = ([name, value]: readonly [string, string]): boolean => {
    if (!/^\/?[a-z][\w./|:-]{1,60}$/i.test(value) || mayHoldToken(value) || isSecretName(name) || name === '_method') return false;
    const words = splitWords(value);
    const isKnown = !TEXT_FIELD.test(name) && words.every((word) => isVerb(word) || tableWords.has(singular(word)));
    if (ACTION_FIELD.test(name)) return true;
    if (HANDLER_FIELD.test(name)) return isDispatched && (query.has(name) || words.some(isVerb) || /[./]/.test(value));
    return isKnown && (query.has(name) ? isDispatched || words.some(isVerb) : isShared && words.some(isVerb));
  };
  // XML-RPC, and the first call of JSON-RPC in any version.
  const call = /"(params|jsonrpc)"|<methodCall/.test(request.body) && /(?:"method":\s*"|<methodName>)([\w./]+)/.exec(request.body)?.[1];
  const headers = request.headers.filter(([name]) => ACTION_FIELD.test(name));
  const fields = [...headers.map(([name, value]) => [name, value.replace(/^"?((http|urn).*[/#:])?|"$/g, '')] as const), ...query, ...body];
  const words = [['action', call || ''] as const, ...fields].filter(selects).flatMap(([, value]) => splitWords(value.replace(/\d$/, '')));
  // As in `/?q=node/7/edit`.
  const route = isShared ? (/\?[qrp]=([\w-]+\/[\w/-]+)/.exec(percentDecode(request.path))?.[1] ?? '') : '';
  const ofRoute = route.split('/').filter((segment) => /^[a-z]+$/.test(segment) && !mayHoldToken(segment));
  return [...ofRoute, ...words].filter((word) => word !== 'controller');
}
