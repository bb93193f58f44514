import { BookOpen, Printer } from 'lucide-preact';
import { useRef } from 'preact/compat';
import { t } from '../../i18n';
import { Button } from '../../ui/Button';
import { Field } from '../../ui/Field';
import { Markdown } from '../../ui/Markdown';
import { mediaUrl, type TeamEvent } from '../data';
import { Title } from '../frame/Title';
import { useTeamValue } from '../storage';
import { usePlay } from '../usePlay';
import { Certificate } from './Certificate';
import { chaptersOf } from './chapters';
import './keepsake.css';

/** The characters of names that fit on the certificate. */
const MAX_NAMES = 100;

/**
 * A team's certificate, story and photos, to read or print. It is loaded on demand. It is derived from the clues and
 * the timeline, and the names on the certificate stay on this phone.
 */
export default function Keepsake() {
  const { hunt, team, clues, timeline, intro, ending } = usePlay();
  const [names, setNames] = useTeamValue('names', '');
  const story = useRef<HTMLElement>(null);
  const chapters = chaptersOf(clues, timeline);
  const hasStory = !!(intro || ending || chapters.length);
  // Safari prints only within the tap, so this cannot wait for a render.
  function printPages(withStory: boolean) {
    story.current?.classList.toggle('screen-only', !withStory);
    print();
  }
  return (
    <div className="page keepsake">
      <Title className="screen-only">{t.keepsake.title}</Title>
      <Certificate names={names} />
      <div className="stack screen-only">
        <Field
          label={team.visitor ? t.keepsake.name : t.keepsake.names}
          hint={t.keepsake.namesHelp}
          maxLength={MAX_NAMES}
          value={names}
          onChange={setNames}
        />
        <Button variant="primary" icon={Printer} onClick={() => printPages(false)}>
          {t.keepsake.print}
        </Button>
        {hasStory && (
          <Button icon={BookOpen} onClick={() => printPages(true)}>
            {t.keepsake.printAll}
          </Button>
        )}
        <p className="muted small">{t.keepsake.printHelp}</p>
      </div>
      {hasStory && (
        <article ref={story} className="keepsake-story">
          <h2 dir="auto">{hunt.title}</h2>
          {intro && <Markdown text={intro} />}
          {chapters.map(({ clue, sent }) => (
            <section key={clue.id}>
              <h3 dir="auto">{clue.title}</h3>
              {sent.map((event) => (
                <Made key={event.seq} event={event} title={clue.title} />
              ))}
              {clue.after && <Markdown text={clue.after} />}
            </section>
          ))}
          {ending && (
            <section className="keepsake-ending">
              <Markdown text={ending} />
            </section>
          )}
        </article>
      )}
    </div>
  );
}

function Made({ event: { form, media, answer }, title }: { event: TeamEvent; title: string }) {
  if (!media)
    return (
      <p className="keepsake-text" dir="auto">
        {answer}
      </p>
    );
  const src = mediaUrl(media);
  if (form === 'video')
    return <video className="keepsake-photo" src={src} aria-label={title} preload="metadata" controls playsInline />;
  return <img className="keepsake-photo" src={src} alt={title} />;
}
