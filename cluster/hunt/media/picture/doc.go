// Package picture scales pictures: a hunt's logo to an icon, and a team's photo to a thumbnail.
//
// That requires decoding pixels, of which a small file can have many. The source is therefore limited. Package
// mediafile has what needs no decoding.
package picture
