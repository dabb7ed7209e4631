/**
 * The part of the package `highs` 1.15 that `linear-solver.ts` uses. Its own types describe a CommonJS module, whose loader
 * cannot be called under NodeNext, while Node.js loads an ES module.
 */
declare module 'highs' {
  export interface Model {
    readonly options: { set(options: { readonly [name: string]: number | boolean }): void };
    run(): unknown;
    getModelStatus(): number;
    getSolution(): { readonly colValue: Float64Array; readonly rowDual: Float64Array };
  }

  export interface Highs {
    readonly infinity: number;
    readonly constants: { readonly modelStatus: { readonly optimal: number } };
    withModel<Result>(
      source: {
        readonly numCols: number;
        readonly numRows: number;
        readonly colCost: readonly number[];
        readonly colLower: readonly number[];
        readonly colUpper: readonly number[];
        readonly rowLower: readonly number[];
        readonly rowUpper: readonly number[];
        readonly matrix: {
          readonly format: 'csc';
          readonly numCols: number;
          readonly numRows: number;
          readonly starts: readonly number[];
          readonly indices: readonly number[];
          readonly values: readonly number[];
        };
      },
      operation: (model: Model) => Result,
    ): Result;
  }

  export default function load(): Promise<Highs>;
}
