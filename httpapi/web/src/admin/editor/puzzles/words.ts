/** The words of puzzles. They are in the hunt's language, which need not be the console's, so they are no messages. */

// An instruction avoids words that are likely answers, such as "key", "table" and "mirror".
const en = {
  shift: 'The alphabet has slipped! Look up each letter below, and take the one under it.',
  numbers: 'Each number stands for a letter. What do they spell?',
  morse: 'A message in Morse! What do the dots and dashes say?',
  pigpen: 'Each secret sign stands for a letter. What do they spell?',
  mirror: 'This writing is the wrong way around. What does it say?',
  anagram: 'These letters are mixed up. Put them in order! The first one of each word is given.',
  search: 'Find these words, across or down, and tap or cross out their letters. Then read what is left, row by row.',
  picture: 'Secret writing',
  hint: 'It begins with',
};

const SENTENCES: Record<string, typeof en> = {
  en,
  de: {
    shift: 'Das Alphabet ist verrutscht! Sucht unten jeden Buchstaben und nehmt den, der darunter steht.',
    numbers: 'Jede Zahl steht für einen Buchstaben. Was kommt heraus?',
    morse: 'Hier wird gemorst! Was bedeuten die Punkte und Striche?',
    pigpen: 'Jedes Geheimzeichen steht für einen Buchstaben. Was kommt heraus?',
    mirror: 'Diese Schrift ist verkehrt herum. Was steht da?',
    anagram: 'Buchstabensalat! Bringt alles in Ordnung. Der Anfang jedes Wortes steht schon da.',
    search:
      'Findet diese Wörter, waagerecht oder senkrecht, und tippt oder streicht sie an. Lest den Rest zeilenweise.',
    picture: 'Geheimschrift',
    hint: 'Es beginnt mit',
  },
  es: {
    shift: '¡El abecedario se ha movido! Busca cada letra en las casillas grises y cámbiala por la de debajo.',
    numbers: 'Cada número esconde una letra. ¿Qué dice?',
    morse: '¡Un mensaje en morse! ¿Qué dicen los puntos y las rayas?',
    pigpen: 'Cada signo secreto esconde una letra. ¿Qué dice?',
    mirror: 'Esto está escrito al revés. ¿Qué dice?',
    anagram: 'Las letras se han revuelto. ¡Ordénalas! Ya tienes la primera de cada palabra.',
    search: 'Busca estas palabras, en horizontal o vertical, y toca o tacha sus letras. Lee las que sobren, por filas.',
    picture: 'Escritura secreta',
    hint: 'Empieza por',
  },
  fr: {
    shift: 'L’alphabet a glissé\u00a0! Cherchez chaque lettre dans les cases grises et prenez celle du dessous.',
    numbers: 'Chaque nombre cache une lettre. Que lisez-vous\u00a0?',
    morse: 'Un message en morse\u00a0! Que disent les points et les traits\u00a0?',
    pigpen: 'Chaque signe secret cache une lettre. Que lisez-vous\u00a0?',
    mirror: 'C’est écrit à l’envers. Que lisez-vous\u00a0?',
    anagram: 'Tout est mélangé\u00a0! Retrouvez le bon ordre. L’initiale de chaque mot est déjà placée.',
    search: 'Trouvez ces mots, en ligne ou en colonne, et touchez ou barrez leurs cases. Lisez le reste dans l’ordre.',
    picture: 'Écriture secrète',
    hint: 'Cela commence par',
  },

  // Only an anagram suits the scripts of these two languages.
  ar: { ...en, anagram: 'اختلطت الحروف، فرتّبوها! الحرف الأول من كل كلمة مكتوب.', hint: 'البداية:' },
  ja: { ...en, anagram: '文字をならべかえて、ことばを作ろう。最初の文字は書いてあります。', hint: 'はじまりは' },
};

export const sentencesIn = (language: string) => SENTENCES[language] ?? en;

/** What a word search hides: words that children know, which have no accents. */
export const SEARCH_WORDS: Record<string, string | undefined> = {
  en: `ANT BEE CAT COW DOG EGG ELF FOX GEM HEN ICE INK JAM MAP OAK OWL PIE SEA SKY SUN TEA TOY ZOO BEAR BIRD BOAT CAKE
    CAVE COIN CRAB DEER DRUM FERN FISH FROG GOAT GOLD HILL KING KITE LAKE LEAF LION MOON NEST RAIN ROPE ROSE SAIL SNOW
    STAR TENT WAVE WIND WOLF APPLE BEACH CAMEL CLOUD CROWN EAGLE HONEY HORSE LEMON MAGIC OCEAN OTTER PANDA PEARL RIVER
    ROBOT SNAIL STONE TIGER TRAIN WHALE ZEBRA CASTLE DRAGON FOREST ISLAND PARROT PIRATE PLANET ROCKET DOLPHIN LANTERN`,
  de: `ARM AST BUS EIS FEE HAI HEU HUT KUH MAI MUT OHR RAD REH SEE TAG TAL TEE TOR WAL WEG ZOO ZUG BACH BERG BOOT BROT
    BURG ELCH ENTE ESEL EULE GOLD HASE HUND IGEL LAMA MAUS MEER MOND MOOS NEST PILZ RABE RING ROSE SEIL TURM WALD WIND
    WOLF ZELT ADLER ANKER APFEL BIENE FEDER FISCH FUCHS HONIG INSEL KAMEL KATZE KRONE PERLE PFERD PIRAT REGEN SONNE
    STERN TIGER WELLE WOLKE ZEBRA DELFIN DRACHE FROSCH PLANET RAKETE RITTER SCHIFF SCHNEE LATERNE PAPAGEI`,
  es: `AVE COL DOS ECO LUZ MAR MES MIL OCA OLA PAN PAZ PEZ PIE RED REY SAL SOL SUR UNO UVA VOZ ZOO AGUA AIRE DADO FARO
    FLOR FOCA GATO HADA HOJA ISLA LAGO LOBO LORO LUNA MAGO MAPA MIEL NAVE NIDO NUBE PERA PINO RANA REMO ROCA ROSA TORO
    TREN VELA ABEJA ANCLA BARCO CEBRA CIELO CISNE CUEVA FRESA GLOBO NIEVE OVEJA PANDA PERLA PLAYA PLUMA PULPO QUESO
    REINA ROBOT SELVA TIGRE TORRE BOSQUE COHETE COMETA CORONA JIRAFA PIRATA SIRENA VIENTO BALLENA PLANETA`,
  fr: `AIR AMI ARC BUS COQ EAU FEU JEU LAC MER NEZ NID OIE PIE PIN RIZ ROI RUE SEL SKI SUD VOL ZOO AILE BOIS CERF CHAT
    CIEL DUNE KIWI LAMA LION LOUP LUNE MIEL NOIX NORD NUIT OURS PAIN PAON PONT PORT RAME ROSE SOIR TOUR VENT AIGLE
    ANCRE CARTE CRABE CYGNE HIBOU LAPIN MAGIE NEIGE NUAGE PANDA PERLE PHARE PLAGE PLUME POMME REINE ROBOT TIGRE TRAIN
    VAGUE VOILE BATEAU CHEVAL DRAGON GIRAFE PIRATE RENARD SOLEIL TORTUE BALEINE DAUPHIN`,
};

/** Obscenities and slurs of the four languages, or their beginnings. */
const RUDE = `ANAL ANUS ARSE ASS BITCH BOOB BUTT CLIT COCK COON CRAP CUM CUNT DAMN DICK DYKE FAG FART FUCK FUK HOMO JIZZ
  KIKE KKK NAZI NIG PAKI PENIS PISS POO PORN PRICK PUSSY RAPE SEX SHAG SHIT SLAG SLUT SPIC SUCK TIT TURD TWAT WANK WHORE
  ARSCH DEPP DOOF FICK FOTZE FURZ HITLER HODEN HURE IDIOT KACK KOTZ MOESE NEGER NUTTE PIMMEL POPO SAU SCHEISS WICHS
  ANO CABRON CACA CAGA COJON FOLLA JODE MARICA MEAR MIERDA NEGR PEDO PENE PIS PITO POLLA PUTA PUTO TETA TONT VERGA ZORRA
  BAISE BITE CHATTE CHIE CON COUILLE CUL FOUTRE GARCE MERDE NIQUE PEDE PINE PIPI PUTE SALAUD SALOP VIOL ZIZI ZOB`;
const RUDE_PATTERN = new RegExp(RUDE.replace(/\s+/g, '|'));

/** Reports whether capital letters contain a rude word. A false alarm only costs another shuffle. */
export const isRude = (letters: string) => RUDE_PATTERN.test(letters.normalize('NFD').replace(/\p{M}/gu, ''));
