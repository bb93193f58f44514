import './play-button.css';

/**
 * Puts a button above a sound that is large enough for a small child. It is loaded on demand. Keyboards and screen
 * readers skip it, because the browser's own controls do the same.
 */
export function addPlayButton(sound: HTMLAudioElement): void {
  const button = document.createElement('span');
  button.className = 'play-button';
  button.onclick = () => (sound.paused ? sound.play().catch(() => {}) : sound.pause());
  sound.onplay = sound.onpause = () => button.classList.toggle('playing', !sound.paused);
  sound.before(button);
}
