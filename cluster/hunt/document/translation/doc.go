// Package translation supports the people who translate a hunt. It exchanges the hunt's texts with them as a CSV table
// ([Export], [Import]), and finds the texts that need their attention ([Issues]). Package document stores the
// translations, and chooses the one that a player sees.
//
// A document alone cannot show that a translation is outdated: that takes its previous version. Each edit therefore
// compares the two, and records the result in the new one. A record names the content of the translation and of its
// original, not their position. It thus survives the rearranging of lists, and lapses when the translation changes,
// even if an old hunt file still has it.
// See [MarkOutdated].
package translation
