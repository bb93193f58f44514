import { parseDuration } from '../../../data/time';
import { editor as editorText } from '../../../i18n/console';
import { describePrice } from '../../../player/clues/summary';
import { Checkbox } from '../../ui';
import { Advanced } from '../advanced';
import { asNumber, asObject, asText, type Cursor } from '../json';
import { localNumber } from '../../data/numbers';
import { Columns, DurationField, NumberField, Override, Section, Toggle } from './fields';
import { GroupProblems } from './problems';

/** The limit, the price and the cooldown of wrong answers. A clue's empty fields are inherited from the hunt. */
export function Attempts({ at, inherited }: { at: Cursor; inherited?: Cursor }) {
  const [limit, cooldown] = [at.optional.at('limit'), at.optional.at('cooldown')];
  const fallback = inherited?.at('limit').value;
  const effective = limit.value ?? fallback;
  const field = (name: string) => ({ at: cooldown.optional.at(name), placeholder: editorText.form.default });
  const defaults = asObject(inherited?.value);
  const { cost, penalty } = { ...defaults, ...asObject(at.value) };
  const price = describePrice({
    cost: asNumber(cost) ?? 0,
    penalty: parseDuration(asText(penalty)) ? asText(penalty) : '',
  });
  const allowed =
    typeof effective === 'number' ? editorText.attempts.summary({ n: effective }) : editorText.attempts.unlimited;
  const summary = price ? editorText.attempts.priced({ allowed, price }) : allowed;
  return (
    <Section title={editorText.attempts.title} of={[at]} summary={summary}>
      <GroupProblems at={at} />
      {(typeof effective === 'number' || limit.value === 'none') && (
        <Checkbox
          label={inherited ? editorText.attempts.noLimit : editorText.attempts.unlimited}
          value={limit.value === 'none'}
          onChange={(none) => limit.set(none ? 'none' : undefined)}
        />
      )}
      {limit.value !== 'none' && (
        <NumberField
          at={limit}
          label={inherited ? editorText.attempts.limit : editorText.attempts.limitEach}
          placeholder={typeof fallback === 'number' ? String(fallback) : editorText.attempts.unlimited}
        />
      )}
      {(typeof effective === 'number' || at.at('then').text) && (
        <Override
          at={at.optional.at('then')}
          label={editorText.attempts.thenContinue}
          on="continue"
          off="stop"
          byDefault={defaults.then === 'continue'}
        />
      )}
      <Columns>
        <NumberField
          at={at.optional.at('cost')}
          label={editorText.attempts.cost}
          unit={editorText.units.points}
          placeholder={asText(defaults.cost) || '0'}
        />
        <DurationField
          at={at.optional.at('penalty')}
          label={editorText.attempts.penalty}
          placeholder={localNumber(String(parseDuration(asText(defaults.penalty)) / 60_000))}
        />
      </Columns>
      {price && (
        <Override
          at={at.optional.at('only_if_solved')}
          label={editorText.attempts.onlyIfSolved}
          on={true}
          off={false}
          byDefault={defaults.only_if_solved === true}
        />
      )}
      <Advanced of={[cooldown]}>
        <Toggle at={cooldown} label={editorText.attempts.cooldown} off="none" />
        {cooldown.value !== 'none' && (
          <Columns>
            <NumberField {...field('after')} label={editorText.attempts.after} />
            <DurationField {...field('base')} seconds label={editorText.attempts.base} />
            <NumberField {...field('factor')} label={editorText.attempts.factor} />
            <DurationField {...field('max')} label={editorText.attempts.max} />
          </Columns>
        )}
      </Advanced>
    </Section>
  );
}
