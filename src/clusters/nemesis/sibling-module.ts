/**
 * The location of a module in this folder that runs in its own thread or process: TypeScript in a checkout, JavaScript
 * in the package.
 */
export function siblingModule(name: string): URL {
  return new URL(`./${name}${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url);
}
