export { isActionWord, nameEndpoints, nameFromPath } from './endpoint-names.ts';
export {
  camelCase,
  claimName,
  flatten,
  isCsrfName,
  isParameter,
  isPasswordName,
  isSecretName,
  namedSegments,
  singular,
  splitPath,
  splitWords,
} from './words.ts';
