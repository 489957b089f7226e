/// Kinds of ASCII characters.
extension UInt8 {
    /// `0` to `9`
    @inlinable public var isDigit: Bool { 0x30 <= self && self <= 0x39 }
    /// A hexadecimal digit in lower case, as in digests.
    @inlinable public var isLowercaseHexDigit: Bool { isDigit || 0x61 <= self && self <= 0x66 }
    /// `a` to `z`
    @inlinable public var isLowercaseLetter: Bool { 0x61 <= self && self <= 0x7A }
    /// `A` to `Z`
    @inlinable public var isUppercaseLetter: Bool { 0x41 <= self && self <= 0x5A }
    /// `a` to `z` and `A` to `Z`
    @inlinable public var isLetter: Bool { isLowercaseLetter || isUppercaseLetter }
    /// A letter or a digit.
    @inlinable public var isAlphanumeric: Bool { isLetter || isDigit }
}
