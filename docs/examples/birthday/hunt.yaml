# A treasure hunt for children of about eight, in any home. Hide each of the four station sheets at the place in its
# title, and put the treasure beside the last one.
id: birthday
languages: [en, de, es, fr]
title:
  en: The Birthday Treasure
  de: Der Geburtstagsschatz
  es: El tesoro de cumpleaños
  fr: Le trésor d’anniversaire
intro:
  en: A magpie has made off with the birthday treasure! It has left six riddles. Leave each sheet where you find it, for the other teams.
  de: Eine Elster hat den Geburtstagsschatz geklaut! Sie hat sechs Rätsel hinterlassen. Lasst jedes Blatt für die anderen Teams liegen.
  es: ¡Una urraca se ha llevado el tesoro de cumpleaños! Ha dejado seis acertijos. Dejad cada hoja en su sitio, para los demás equipos.
  fr: Une pie a emporté le trésor d’anniversaire ! Elle a laissé six devinettes. Laissez chaque fiche à sa place, pour les autres équipes.
ending:
  en: "**You have found the treasure!** Wait for the others, and then share it. Happy birthday!"
  de: "**Ihr habt den Schatz gefunden!** Wartet auf die anderen, und dann teilt ihn. Alles Gute zum Geburtstag!"
  es: "**¡Habéis encontrado el tesoro!** Esperad a los demás y repartidlo. ¡Feliz cumpleaños!"
  fr: "**Vous avez trouvé le trésor !** Attendez les autres, puis partagez-le. Joyeux anniversaire !"
brand: {cover: cover.svg, color: "#b3306b"}
privacy: {retain: 30d}
order: fixed
matching: forgiving

stations:
  - id: fridge
    title: {en: In the fridge, de: Im Kühlschrank, es: En la nevera, fr: Dans le frigo}
  - id: shoe
    title: {en: In a shoe, de: In einem Schuh, es: En un zapato, fr: Dans une chaussure}
  - id: mirror
    title: {en: Beside the mirror, de: Neben dem Spiegel, es: Junto al espejo, fr: Près du miroir}
  - id: bed
    title:
      en: Under the bed, with the treasure
      de: Unter dem Bett, beim Schatz
      es: Bajo la cama, con el tesoro
      fr: Sous le lit, avec le trésor

clues:
  - id: winter
    title: {en: Always winter, de: Immer Winter, es: Siempre invierno, fr: Toujours l’hiver}
    points: 10
    prompt:
      en: Behind my door it is winter all year, and my light is on only when you look. Find me, and scan the sheet!
      de: Hinter meiner Tür ist das ganze Jahr Winter, und mein Licht brennt nur, wenn ihr nachseht. Findet mich und scannt das Blatt!
      es: Tras mi puerta es invierno todo el año, y mi luz solo se enciende cuando miráis. ¡Encontradme y escanead la hoja!
      fr: Derrière ma porte, c’est l’hiver toute l’année, et ma lumière ne brille que si vous regardez. Trouvez-moi et scannez la fiche !
    answers: [{kind: code, station: fridge}]
    hints:
      - id: help
        text: {en: "Where is the milk?", de: "Wo steht die Milch?", es: "¿Dónde está la leche?", fr: "Où est le lait ?"}
  - id: shrinking
    title: {en: Smaller and smaller, de: Immer kleiner, es: Cada vez más baja, fr: De plus en plus petite}
    points: 10
    prompt:
      en: You get taller as you get older. I get shorter, until somebody makes a wish. What am I?
      de: Ihr werdet mit der Zeit größer. Ich werde kleiner, bis sich jemand etwas wünscht. Was bin ich?
      es: Vosotros crecéis con el tiempo. Yo encojo, hasta que alguien pide un deseo. ¿Qué soy?
      fr: Vous grandissez avec le temps. Moi, je rapetisse, jusqu’à ce que quelqu’un fasse un vœu. Que suis-je ?
    answers:
      - value: {en: candle, de: Kerze, es: vela, fr: bougie}
      - value: {en: birthday candle, de: Geburtstagskerze, es: vela de cumpleaños, fr: bougie d’anniversaire}
    hints:
      - id: help
        text: {en: I stand on the cake., de: Ich stehe auf dem Kuchen., es: Estoy sobre la tarta., fr: Je suis sur le gâteau.}
  - id: twins
    title: {en: The twins, de: Die Zwillinge, es: Los gemelos, fr: Les jumelles}
    points: 10
    prompt:
      en: My twin and I go everywhere with you, and at night we wait by the door. The next sheet is in one of us.
      de: Mein Zwilling und ich gehen überall mit euch hin, und nachts warten wir an der Tür. In einem von uns steckt das nächste Blatt.
      es: Mi gemelo y yo vamos con vosotros a todas partes, y de noche esperamos junto a la puerta. La siguiente hoja está en uno de los dos.
      fr: Ma jumelle et moi vous suivons partout, et la nuit nous attendons près de la porte. La fiche suivante est dans l’une de nous.
    answers: [{kind: code, station: shoe}]
    hints:
      - id: help
        text: {en: Look at your feet., de: Schaut auf eure Füße., es: Miraos los pies., fr: Regardez vos pieds.}
  - id: guests
    title: {en: The guests, de: Die Gäste, es: Los invitados, fr: Les invités}
    points: 10
    prompt:
      en: A cat, a hen and a spider come to the party. How many socks do they need together?
      de: Eine Katze, ein Huhn und eine Spinne kommen zur Feier. Wie viele Socken brauchen sie zusammen?
      es: Un gato, una gallina y una araña vienen a la fiesta. ¿Cuántos calcetines necesitan entre todos?
      fr: Un chat, une poule et une araignée viennent à la fête. Combien de chaussettes leur faut-il en tout ?
    answers: ["14"]
    hints:
      - id: help
        text: {en: A spider has eight legs., de: Eine Spinne hat acht Beine., es: Una araña tiene ocho patas., fr: Une araignée a huit pattes.}
  - id: copycat
    title: {en: The copycat, de: Der Nachmacher, es: El imitador, fr: L’imitateur}
    points: 10
    prompt:
      en: Make a face at me, and I make the same one back. But I never say a word. The next sheet is beside me.
      de: Schneidet mir eine Grimasse, und ich mache sie nach. Aber ich sage nie ein Wort. Das nächste Blatt ist neben mir.
      es: Hacedme una mueca y os la devuelvo. Pero nunca digo nada. La siguiente hoja está a mi lado.
      fr: Faites-moi une grimace, et je vous la rends. Mais je ne dis jamais un mot. La fiche suivante est près de moi.
    answers: [{kind: code, station: mirror}]
    hints:
      - id: help
        text:
          en: You see me when you brush your teeth.
          de: Ihr seht mich beim Zähneputzen.
          es: Me veis al lavaros los dientes.
          fr: Vous me voyez en vous brossant les dents.
  - id: treasure
    title: {en: The treasure, de: Der Schatz, es: El tesoro, fr: Le trésor}
    points: 10
    prompt:
      en: I have four legs and stay at home. You visit me every night, with your eyes shut. The treasure is under me!
      de: Ich habe vier Beine und bleibe zu Hause. Ihr besucht mich jede Nacht mit geschlossenen Augen. Der Schatz liegt unter mir!
      es: Tengo cuatro patas y no salgo de casa. Me visitáis cada noche, con los ojos cerrados. ¡El tesoro está debajo de mí!
      fr: J’ai quatre pieds et je reste à la maison. Vous me rendez visite chaque nuit, les yeux fermés. Le trésor est sous moi !
    answers: [{kind: code, station: bed}]
    hints:
      - id: help
        text: {en: Sweet dreams!, de: Träumt schön!, es: ¡Dulces sueños!, fr: Faites de beaux rêves !}
