import { parseDuration } from '../../../data/time';
import { editor as catalog } from '../../../i18n/console';
import { describePrice } from '../../../player/clues/summary';
import { Checkbox } from '../../ui';
import { Advanced } from '../advanced';
import { asNumber, asObject, asText, type Cursor } from '../json';
import { localNumber } from '../numbers';
import { Columns, DurationField, NumberField, Override, Section, Toggle } from './fields';
import { GroupProblems } from './problems';

/** The limit, the price and the cooldown of wrong answers. A clue's empty fields are inherited from the hunt. */
export function Attempts({ at, inherited }: { at: Cursor; inherited?: Cursor }) {
  const [limit, cooldown] = [at.optional.at('limit'), at.optional.at('cooldown')];
  const fallback = inherited?.at('limit').value;
  const effective = limit.value ?? fallback;
  const field = (name: string) => ({ at: cooldown.optional.at(name), placeholder: catalog.form.default });
  const defaults = asObject(inherited?.value);
  const { cost, penalty } = { ...defaults, ...asObject(at.value) };
  const price = describePrice({
    cost: asNumber(cost) ?? 0,
    penalty: parseDuration(asText(penalty)) ? asText(penalty) : '',
  });
  const allowed =
    typeof effective === 'number' ? catalog.attempts.summary({ n: effective }) : catalog.attempts.unlimited;
  const summary = price ? catalog.attempts.priced({ allowed, price }) : allowed;
  return (
    <Section title={catalog.attempts.title} of={[at]} summary={summary}>
      <GroupProblems at={at} />
      {(typeof fallback === 'number' || limit.value === 'none') && (
        <Checkbox
          label={catalog.attempts.noLimit}
          value={limit.value === 'none'}
          onChange={(none) => limit.set(none ? 'none' : undefined)}
        />
      )}
      {limit.value !== 'none' && (
        <NumberField
          at={limit}
          label={inherited ? catalog.attempts.limit : catalog.attempts.limitEach}
          placeholder={typeof fallback === 'number' ? String(fallback) : catalog.attempts.unlimited}
        />
      )}
      {(typeof effective === 'number' || at.at('then').text) && (
        <Override
          at={at.optional.at('then')}
          label={catalog.attempts.thenContinue}
          on="continue"
          off="stop"
          byDefault={defaults.then === 'continue'}
        />
      )}
      <Columns>
        <NumberField
          at={at.optional.at('cost')}
          label={catalog.attempts.cost}
          unit={catalog.units.points}
          placeholder={asText(defaults.cost) || '0'}
        />
        <DurationField
          at={at.optional.at('penalty')}
          label={catalog.attempts.penalty}
          placeholder={localNumber(String(parseDuration(asText(defaults.penalty)) / 60_000))}
        />
      </Columns>
      {price && (
        <Override
          at={at.optional.at('only_if_solved')}
          label={catalog.attempts.onlyIfSolved}
          on={true}
          off={false}
          byDefault={defaults.only_if_solved === true}
        />
      )}
      <Advanced of={[cooldown]}>
        <Toggle at={cooldown} label={catalog.attempts.cooldown} off="none" />
        {cooldown.value !== 'none' && (
          <Columns>
            <NumberField {...field('after')} label={catalog.attempts.after} />
            <DurationField {...field('base')} seconds label={catalog.attempts.base} />
            <NumberField {...field('factor')} label={catalog.attempts.factor} />
            <DurationField {...field('max')} label={catalog.attempts.max} />
          </Columns>
        )}
      </Advanced>
    </Section>
  );
}
