/** Light, dark, or as the system says. */
import type { ThemeChoice } from './theme.ts';

export function ThemeSwitch({ theme, choose }: { readonly theme: ThemeChoice; choose(theme: ThemeChoice): void }) {
  return (
    <fieldset class="themes">
      <legend class="unseen">Light or dark</legend>
      {(['auto', 'light', 'dark'] as const).map((each) => (
        <label key={each}>
          <input type="radio" name="theme" checked={theme === each} onChange={() => choose(each)} /> {each}
        </label>
      ))}
    </fieldset>
  );
}
