/** Dependencies that load when they are first used. */
export { bson, surroundLoads, toughCookie, transformTypeScript } from './lazy-packages.ts';
