import { afterEach, expect, test, vi } from 'vitest';
import { convertVoice } from './voice';

afterEach(() => void vi.unstubAllGlobals());

/** Converts a recording that the browser decodes to these channels. */
function convert(channels: number[][], duration = 1) {
  const sound = {
    duration,
    numberOfChannels: channels.length,
    getChannelData: (i: number) => Float32Array.from(channels[i]!),
  };
  vi.stubGlobal(
    'OfflineAudioContext',
    class {
      decodeAudioData = async () => sound;
    },
  );
  return convertVoice(new Blob(['sound']));
}

test('a quiet voice on the second channel becomes mono at full volume', async () => {
  const wav = await convert([
    [0, 0, 0],
    [0, 0.125, -0.25],
  ]);

  expect([...new Int16Array(await wav.slice(44).arrayBuffer())]).toEqual([0, 16384, -32767]);
});

test('silence and a long recording are explained', async () => {
  await expect(convert([[0, 0.0001]])).rejects.toThrow('Nothing can be heard');
  await expect(convert([[0.5]], 90)).rejects.toThrow('up to 60 seconds');
});
