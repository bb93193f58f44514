/** The SVG files of the places and of the treasure; see build/place-pictures.ts. */
declare module 'virtual:place-pictures' {
  const pictures: Record<import('./places').Place | 'treasure', string>;
  export default pictures;
}
