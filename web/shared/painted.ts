/** Two frames later everything that effects draw is on the screen. */
export function markPainted(): void {
  requestAnimationFrame(() =>
    requestAnimationFrame(() => {
      performance.mark('report-painted');
      document.documentElement.dataset.painted = 'yes';
    }),
  );
}
