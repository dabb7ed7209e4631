/** Dependencies that load when they are first used. */
export { bson, htmlParser, surroundLoads, toughCookie, transformTypeScript } from './lazy-packages.ts';
