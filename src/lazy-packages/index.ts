/** Dependencies that load when they are first used. */
export { surroundLoads, toughCookie, transformTypeScript } from './lazy-packages.ts';
