/** Dependencies that load when they are first used. */
export { bson, esbuild, htmlParser, surroundLoads, toughCookie, transformTypeScript } from './lazy-packages.ts';
