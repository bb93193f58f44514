import { Upload } from 'lucide-preact';
import { use, useState } from 'preact/compat';
import { parseDuration } from '../../../data/time';
import { format } from '../../../i18n';
import { editor as editorText, inbox as inboxText } from '../../../i18n/console';
import { Callout } from '../../../ui/Callout';
import { defaultMap } from '../../data';
import { usesMap, usesPhotos, usesSheets, usesTypedAnswers } from '../../data/uses';
import { layoutOf } from '../../occasions/layouts';
import { Checkbox } from '../../ui';
import { Advanced, IsAdvanced, Offered, OfferedPaths } from '../advanced';
import { useArchiveWarning } from '../archive';
import { asList, asObject, asText, type Cursor, type JsonObject, type Value } from '../json';
import { withLanguage } from '../newHunt';
import { describePeriod, periods } from '../retention';
import { Attempts } from './Attempts';
import { Brand } from './Brand';
import { Categories, Divisions } from './Divisions';
import * as f from './fields';
import { KeySettings } from './Keys';
import { Languages } from './Languages';
import { MarkdownField, UploadButton } from './media';
import { OfflineSettings, type OfflineProps } from './Offline';
import { OtherTimes } from './OtherTimes';
import { Price } from './Price';
import { Prizes } from './Prizes';
import { GroupProblems } from './problems';
import { Stations } from './Stations';
import { Story } from './Story';
import { PlayerText } from './text';
import { optionsOf } from './Unlock';
import { Verdicts, type RevealsVerdicts } from './Verdicts';

const words = editorText.settings;

const ZONES = [...new Set(['UTC', ...Intl.supportedValuesOf('timeZone')])];
const zoneOptions = [['', words.noZone], ...ZONES.map((zone) => [zone, zone.replaceAll('_', ' ')])] as f.Options;

interface Props extends OfflineProps {
  saved: boolean;
  /** The hunt as the server has it. */
  stored: JsonObject;
  revealsVerdicts?: RevealsVerdicts;
}

export function SettingsForm({ hunt, written, saved, stored, offlineClues, revealsVerdicts, select }: Props) {
  const of = (...fields: string[]) => fields.map((field) => hunt.at(field));
  const times = of('starts_at', 'ends_at').map(({ text }) => (isNaN(Date.parse(text)) ? '' : format.time(text)));
  const document = asObject(hunt.value);
  const revoked = hunt.at('revoked_clues').optional;
  const registration = hunt.at('registration');
  function setRegistration(value: Value) {
    const unused = value === 'visitors' && { registration_code: undefined, max_teams: undefined };
    hunt.update((latest) => ({ ...asObject(latest), ...unused, registration: value }));
  }
  const asksOnTypo = document.on_typo === 'ask';
  const spellingCounts = document.spelling === 'strict';
  const isLesson = document.occasion === 'lesson';
  function setSpelling(on: boolean) {
    hunt.at('spelling').set(on ? 'strict' : undefined);

    // A lesson has one switch for both settings. But a lesson of version 2.0 has only on_typo, and must not begin to
    // accept typos because its teacher has tried the switch and turned it off again.
    if (!on && isLesson && stored.spelling === 'strict') hunt.at('on_typo').set(undefined);
  }
  function setForgiving(on: boolean) {
    if (on) hunt.update((latest) => withLanguage({ ...asObject(latest), matching: 'forgiving' }));
    else hunt.at('matching').set(undefined);
  }
  const isAdvanced = use(IsAdvanced);
  return (
    <OfferedPaths value={layoutOf(document.occasion, isAdvanced)?.settings}>
      <div className="stack form editor-basics">
        <GroupProblems at={hunt} />
        <GroupProblems at={hunt.at('id')} />
        <f.TextField at={hunt.at('title')} label={editorText.form.title} />
        <Offered of={of('description')}>
          <MarkdownField
            at={hunt.at('description')}
            label={editorText.form.description}
            placeholder={words.descriptionExample}
          />
        </Offered>
        {isLesson && <Verdicts at={hunt.at('verdicts')} reason={revealsVerdicts} />}
        <Advanced of={of('order')} used={!document.rounds || !!document.order}>
          <f.SelectField at={hunt.at('order')} label={words.order} options={words.orders} />
        </Advanced>
        {(isAdvanced || usesTypedAnswers(document)) && (
          <Offered of={of('matching', 'on_typo', 'spelling')}>
            <Checkbox
              label={editorText.matching.forgiving}
              hint={spellingCounts ? editorText.matching.spelledExamples : editorText.matching.examples}
              value={document.matching === 'forgiving'}
              onChange={setForgiving}
            />
            {(isLesson || isAdvanced || spellingCounts) && (
              <Checkbox
                label={editorText.matching.spelling}
                hint={editorText.matching.spellingHelp}
                value={spellingCounts}
                onChange={setSpelling}
              />
            )}
            {!spellingCounts && ((document.matching === 'forgiving' && !isLesson) || asksOnTypo) && (
              <Checkbox
                label={editorText.matching.ask}
                hint={asksOnTypo ? editorText.matching.asks : editorText.matching.accepts}
                value={asksOnTypo}
                onChange={(on) => hunt.at('on_typo').set(on ? 'ask' : undefined)}
              />
            )}
          </Offered>
        )}
        <GroupProblems at={hunt.at('matching')} />
        <GroupProblems at={hunt.at('on_typo')} />
        <GroupProblems at={hunt.at('spelling')} />
      </div>
      <Story hunt={hunt} />
      <f.Section
        title={words.schedule}
        of={of('starts_at', 'ends_at', 'time_zone', 'after_end', 'freeze_at', 'reveal')}
        summary={words.scheduleSummary({ hasStart: !!times[0], start: times[0]!, hasEnd: !!times[1], end: times[1]! })}
      >
        <f.TimeField at={hunt.at('starts_at')} label={words.starts} hint={words.startsHelp} />
        <OtherTimes hunt={hunt} />
        <f.TimeField at={hunt.at('ends_at')} label={words.ends} hint={words.endsHelp} />
        <Advanced of={of('time_zone')} used={false}>
          <f.SelectField at={hunt.at('time_zone')} label={words.zone} hint={words.zoneHelp} options={zoneOptions} />
        </Advanced>
        <Advanced of={of('after_end', 'freeze_at', 'reveal')}>
          <f.Toggle at={hunt.at('after_end')} label={words.unranked} on="unranked" />
          <f.TimeField at={hunt.at('freeze_at')} label={words.freeze} hint={words.freezeHelp} />
          <f.Toggle at={hunt.at('reveal')} label={words.revealAtEnd} on="at_end" />
        </Advanced>
      </f.Section>
      <Clock hunt={hunt} isRequired={!!document.clock && !written.clock} />
      {/* On a trail of hiding places, skipping would lead to the treasure. */}
      <Advanced of={of('skip')} used={!!document.skip || (document.order === 'fixed' && !usesSheets(document))}>
        <f.Section title={editorText.skip.huntTitle} of={of('skip')} summary={document.skip ? editorText.skip.on : ''}>
          <f.Toggle at={hunt.at('skip')} label={editorText.skip.any} on={{ after: '5m' }} />
          <GroupProblems at={hunt.at('skip')} />
          {document.skip && <Price at={hunt.at('skip')} />}
        </f.Section>
      </Advanced>
      <Advanced of={of('offline')} used={!!document.offline || usesMap(document)}>
        <OfflineSettings {...{ hunt, written, offlineClues, select }} />
      </Advanced>
      <f.Section
        title={words.registration}
        of={of('registration', 'registration_code', 'max_teams')}
        summary={
          words.registrations[
            registration.value === 'open' || registration.value === 'visitors' ? registration.value : ''
          ]
        }
      >
        <f.SelectField
          at={registration.with(registration.value, setRegistration)}
          hint={registration.value === 'visitors' ? words.visitorsHelp : undefined}
          label={words.who}
          options={words.registrations}
        />
        {registration.value !== 'visitors' && (
          <Advanced of={of('solo')}>
            <f.Toggle at={hunt.at('solo')} label={words.solo} on={true} />
          </Advanced>
        )}
        {registration.value === 'open' && (
          <f.Columns>
            <f.TextField
              verbatim
              at={hunt.at('registration_code')}
              label={words.code}
              hint={words.codeHint}
              placeholder={editorText.form.none}
            />
            <f.NumberField at={hunt.at('max_teams')} label={words.maxTeams} placeholder="500" />
          </f.Columns>
        )}
      </f.Section>
      <Advanced of={of('prizes')}>
        <Prizes hunt={hunt} />
      </Advanced>
      <Languages hunt={hunt} saved={saved} />
      <Privacy hunt={hunt} />
      <Background at={hunt.at('map')} autoCheckIn={hunt.at('auto_check_in')} />
      <Advanced of={of('brand')}>
        <Brand at={hunt.at('brand').optional} />
      </Advanced>
      <Advanced of={of('ranking', 'time_precision', 'release_grace')}>
        <Ranking
          at={hunt.at('ranking').optional}
          precision={hunt.at('time_precision')}
          grace={hunt.at('release_grace')}
          penalties={hunt.at('penalties_in')}
        />
      </Advanced>
      <Advanced of={of('attempts')}>
        <Attempts at={hunt.at('attempts')} />
      </Advanced>
      <Advanced of={of('keys')}>
        <KeySettings at={hunt.at('keys')} />
      </Advanced>
      <Advanced of={of('normalize')}>
        <f.Section title={editorText.matching.title} of={of('normalize', 'notation', 'misses')}>
          <f.SelectField
            at={hunt.at('normalize').view(
              (value) => value ?? 'loose',
              (value) => (value === 'loose' ? undefined : value),
            )}
            label={editorText.matching.label}
            options={editorText.matching.modes}
          />
          <f.Toggle at={hunt.at('notation')} label={editorText.matching.notation} on="natural" />
          <f.Toggle at={hunt.at('misses')} label={editorText.matching.freeMisses} on="free" />
        </f.Section>
      </Advanced>
      <Advanced of={of('divisions')}>
        <Divisions hunt={hunt} />
      </Advanced>
      <Advanced of={of('categories')}>
        <Categories hunt={hunt} />
      </Advanced>
      <Advanced of={of('stations')}>
        <Stations hunt={hunt} />
      </Advanced>
      {revoked.value !== undefined && (
        <f.Section title={editorText.deletion.section} of={[revoked]} summary={format.number(revoked.items.length)}>
          <p className="muted small">{editorText.deletion.sectionHelp}</p>
          <f.Items at={revoked} name={editorText.deletion.name}>
            {(id) => <f.TextField bare verbatim at={id} label={editorText.form.id} />}
          </f.Items>
        </f.Section>
      )}
    </OfferedPaths>
  );
}

function Privacy({ hunt }: { hunt: Cursor }) {
  const privacy = hunt.at('privacy').optional;
  const retain = privacy.at('retain');
  const photos = hunt.at('photos').optional;
  return (
    <f.Section
      title={words.privacy}
      of={[privacy, photos, hunt.at('public'), hunt.at('leaderboard')]}
      summary={describePeriod(retain.text)}
    >
      <f.SelectField at={retain} label={words.retain} hint={words.retainHelp} options={periods()} />
      <Advanced of={[photos]} used={!!photos.value || usesPhotos(hunt.value)}>
        <f.Toggle at={photos.at('at_once')} label={inboxText.gallery.sharing.atOnce} on={true} />
        <f.Toggle at={photos.at('album')} label={words.album} on={true} />
        <f.Toggle at={photos.at('feed')} label={words.feed} on={true} />
        <f.Toggle at={photos.at('size')} label={words.photoSize} on="print" />
      </Advanced>
      <Advanced of={[hunt.at('public'), hunt.at('leaderboard'), privacy.at('notice')]}>
        <f.Toggle at={hunt.at('public')} label={words.public} on={true} />
        <f.Toggle at={hunt.at('leaderboard')} label={words.noLeaderboard} on="none" />
        <f.Override at={hunt.at('keep_metadata')} label={words.keepMetadata} on off={false} byDefault />
        <PlayerText at={privacy.at('notice')} label={words.notice} placeholder={words.noticeExample} />
      </Advanced>
    </f.Section>
  );
}

/** `isRequired` means that the hunt has its clock by default, and would get it back. */
function Clock({ hunt, isRequired }: { hunt: Cursor; isRequired: boolean }) {
  const [clock, finish] = [hunt.at('clock'), hunt.at('finish_clue')];
  const [limit, late] = [clock.at('limit'), clock.at('late_penalty')];
  const placeRequires = hunt.at('place_requires');
  // The settings of offline play have the clock's other fields.
  const offline = !!hunt.at('offline').value;
  const own = offline ? [clock.at('start'), limit, late] : [clock];
  const summary = limit.text ? format.duration(parseDuration(limit.text)) : words.noLimit;
  return (
    <f.Section title={words.clock} of={[...own, finish, placeRequires]} summary={summary}>
      <f.DurationField at={limit} label={words.limit} placeholder={words.noLimit} />
      <f.SelectField
        at={finish}
        label={words.finish}
        options={[['', editorText.form.none], ...optionsOf(asObject(hunt.value), 'clues')]}
      />
      {(finish.text || placeRequires.text) && (
        <f.Override
          at={placeRequires}
          label={words.placeRequires}
          hint={words.placeRequiresHelp}
          on="finish"
          off="nothing"
          byDefault={!!finish.text && late.value !== undefined}
        />
      )}
      <GroupProblems at={placeRequires} />
      {!isRequired && (
        <Advanced of={[clock]} used={clock.value !== undefined || !!finish.text || usesMap(asObject(hunt.value))}>
          <f.Toggle at={clock} label={words.timed} on={{ start: 'team' }} />
        </Advanced>
      )}
      <GroupProblems at={clock} />
      {clock.value !== undefined && (
        <>
          <f.SelectField
            at={clock.at('start').with(clock.at('start').text || 'hunt', clock.at('start').set)}
            label={words.start}
            options={words.starters}
          />
          <f.Toggle at={late} label={words.late} on={{ points: 1, per: '1m' }} />
          <GroupProblems at={late} />
          {late.value !== undefined && (
            <>
              <f.Columns>
                <f.NumberField at={late.at('points')} label={words.latePoints} unit={editorText.units.points} />
                <f.DurationField at={late.at('per')} label={words.latePer} />
              </f.Columns>
              <f.DurationField at={late.at('max')} label={words.lateMax} placeholder={words.noLateMax} />
            </>
          )}
          {!offline && (
            <Advanced of={[clock.at('grace')]} used={false}>
              <f.DurationField at={clock.at('grace')} label={words.grace} hint={words.graceHelp} placeholder="0" />
            </Advanced>
          )}
        </>
      )}
    </f.Section>
  );
}

function Ranking({ at, precision, grace, penalties }: Record<'at' | 'precision' | 'grace' | 'penalties', Cursor>) {
  const sameDuration = (text: string) => parseDuration(text) === parseDuration(precision.text);
  const offered = Object.keys(words.precisions).find(sameDuration) ?? precision.text;
  const names: Record<string, string> = words.criteria;
  const chosen = at.items.map(({ text }) => text);
  const unused = Object.keys(names).filter((key) => !chosen.includes(key));
  const summary = chosen.map((key) => names[key] ?? key).join(' · ') || editorText.form.default;
  return (
    <f.Section title={words.ranking} of={[at, precision, grace, penalties]} summary={summary}>
      <p className="muted small">{words.rankingHelp}</p>
      <f.Items
        at={at}
        name={words.criterion}
        add={unused[0] ? { label: words.addCriterion, item: () => unused[0]! } : undefined}
      >
        {(key) => <f.SelectField bare at={key} label={words.rankBy} options={names} />}
      </f.Items>
      {(chosen.includes('release_time') || grace.value !== undefined) && (
        <f.DurationField at={grace} label={words.releaseGrace} hint={words.releaseGraceHelp} placeholder="0" />
      )}
      <f.Toggle at={penalties} label={words.penaltiesInAll} on="all" />
      <Advanced of={[precision]}>
        <f.SelectField
          at={precision.with(offered, precision.set)}
          label={words.precision}
          hint={words.precisionHelp}
          options={words.precisions}
        />
      </Advanced>
    </f.Section>
  );
}

const EDGES = ['west', 'south', 'east', 'north'] as const;
/** Two corners, each in the order in which map applications show coordinates. */
const CORNERS = ['north', 'west', 'south', 'east'] as const;

function Background({ at, autoCheckIn }: { at: Cursor; autoCheckIn: Cursor }) {
  const { tiles, pmtiles, image, corners } = asObject(at.value);
  const stored = image ? 'image' : pmtiles ? 'pmtiles' : tiles === defaultMap.tiles ? 'streets' : tiles ? 'tiles' : '';
  // A kind whose file or address is still missing cannot be told from the document.
  const [chosen, choose] = useState('');
  const kind = (stored || chosen) as keyof typeof words.backgrounds;
  function setKind(to: Value) {
    choose(to === 'streets' ? '' : ((to as string) ?? ''));
    at.set(to === 'streets' ? defaultMap : undefined);
  }
  const advanced = use(IsAdvanced);
  const options = Object.entries(words.backgrounds).filter(([value]) => advanced || !value.endsWith('tiles'));
  const archiveWarning = useArchiveWarning(asText(pmtiles));

  const map = at.optional;
  const bounds = map.at('bounds').view(
    (value) => EDGES.map((_, i) => asList(value)[i] ?? ''),
    (value) => (asList(value).every((edge) => edge === '') ? undefined : value),
  );
  // An emptied edge keeps its place in the list.
  const edge = (i: number) =>
    bounds.at(i).view(
      (value) => (value === '' ? undefined : value),
      (value) => value ?? '',
    );
  return (
    <f.Section title={words.map} of={[at]} summary={words.backgrounds[kind]}>
      <f.SelectField
        exact
        at={at.with(kind, setKind)}
        label={words.background}
        options={options}
        hint={kind ? words.backgroundHelp[kind] : undefined}
      />
      {kind === 'tiles' && (
        <f.TextField verbatim at={map.at('tiles')} label={words.tiles} placeholder={words.tilesExample} />
      )}
      {(kind === 'image' || kind === 'pmtiles') && (
        <>
          <UploadButton
            icon={Upload}
            label={stored ? words.replaceFile : words.uploadFile}
            picture={kind === 'image'}
            onUploaded={map.at(kind).set}
          />
          <GroupProblems at={map.at(kind)} />
          {archiveWarning && <Callout tone="warn">{archiveWarning}</Callout>}
        </>
      )}
      <GroupProblems at={map.at('corners')} />
      {kind === 'image' && !corners && (
        <f.More of={[map.at('bounds')]}>
          <f.Columns>
            {CORNERS.map((name) => (
              <f.NumberField
                key={name}
                codec={f.degrees}
                at={edge(EDGES.indexOf(name))}
                label={words.edges[name]}
                attributes={{ inputMode: 'text' }}
              />
            ))}
          </f.Columns>
          <GroupProblems at={bounds} />
        </f.More>
      )}
      {kind && kind !== 'streets' && <f.TextField at={map.at('attribution')} label={words.attribution} />}
      <Advanced of={[autoCheckIn]}>
        <f.Toggle at={autoCheckIn} label={words.autoCheckIn} on={true} />
        {!!autoCheckIn.value && <p className="muted small">{words.autoCheckInHelp}</p>}
      </Advanced>
    </f.Section>
  );
}
