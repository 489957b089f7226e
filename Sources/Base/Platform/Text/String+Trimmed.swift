extension String {
    /// The text without white space at both ends. An accent after a space stays, with its space.
    public var trimmed: String {
        var text = Substring(self).unicodeScalars
        while text.first?.properties.isWhitespace == true { text.removeFirst() }
        while text.last?.properties.isWhitespace == true { text.removeLast() }
        return String(Substring(text))
    }
}
