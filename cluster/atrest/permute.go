package atrest

import (
	"crypto/aes"
	"encoding/binary"
)

// CodeBits is the number of low bits that EncryptCode changes.
const CodeBits = 44

const (
	halfBits = CodeBits / 2
	halfMask = 1<<halfBits - 1
	rounds   = 10 // as in FF1
)

// EncryptCode encrypts the low CodeBits of a code and keeps the others, which select the
// permutation. It is a Feistel network with AES as its round function, like FF1 of NIST SP
// 800-38G. It does not authenticate.
func (c *Cipher) EncryptCode(code uint64) uint64 {
	tweak, left, right := split(code)
	for i := range rounds {
		left, right = right, left^c.round(i, tweak, right)
	}
	return join(tweak, left, right)
}

// DecryptCode is the inverse of EncryptCode.
func (c *Cipher) DecryptCode(code uint64) uint64 {
	tweak, left, right := split(code)
	for i := rounds - 1; i >= 0; i-- {
		left, right = right^c.round(i, tweak, left), left
	}
	return join(tweak, left, right)
}

func split(code uint64) (tweak, left, right uint32) {
	return uint32(code >> CodeBits), uint32(code>>halfBits) & halfMask, uint32(code) & halfMask
}

func join(tweak, left, right uint32) uint64 {
	return uint64(tweak)<<CodeBits | uint64(left)<<halfBits | uint64(right)
}

func (c *Cipher) round(i int, tweak, half uint32) uint32 {
	block := [aes.BlockSize]byte{byte(i)}
	binary.BigEndian.PutUint32(block[4:], tweak)
	binary.BigEndian.PutUint32(block[8:], half)
	c.codes.Encrypt(block[:], block[:])
	return binary.BigEndian.Uint32(block[:]) & halfMask
}
