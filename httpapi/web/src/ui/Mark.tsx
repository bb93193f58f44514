import { useCurrentBrand } from './Brand';

/** The stones of the mark, from the bottom up, in a 64 x 64 box. */
const stones = [
  'M7 54c0-6 9-9 24-9s26 2 26 8-9 8-25 8S7 60 7 54Z',
  'M14 38c-1-6 7-8 18-9s19 1 19 6-6 7-18 8-18 0-19-5Z',
  'M19 20c1-4 6-5 13-4s13 3 12 7-6 4-13 4-13-2-12-7Z',
  'M26 10c-1-4 3-7 7-7s7 3 7 7-4 4-8 4-6-1-6-4Z',
];

/** The brand's logo, or else Cairn's mark: stones in the text color, with the top one in the accent color. */
export function Mark({ size = 32, className = '' }: { size?: number; className?: string }) {
  const logo = useCurrentBrand()?.logo_url;
  if (logo) return <img className={`mark logo ${className}`} src={logo} height={size} alt="" />;
  return (
    <svg className={`mark ${className}`} width={size} height={size} viewBox="0 0 64 64" aria-hidden="true">
      {stones.map((d, i) => (
        <path key={d} d={d} fill={i === stones.length - 1 ? 'var(--blaze)' : 'currentColor'} />
      ))}
    </svg>
  );
}
