import { t } from '../../i18n';
import { Markdown } from '../../ui/Markdown';
import type { Clue } from '../data';

export function Solution({ clue }: { clue: Clue }) {
  if (!clue.solution) return null;
  return (
    <section className="card stack tight">
      <h2>{t.clue.solution}</h2>
      <Markdown text={clue.solution} />
    </section>
  );
}
