extension String {
    /// The first twelve characters of an id, which is what people can read.
    package var shortened: String {
        let plain = hasPrefix("sha256:") ? dropFirst(7) : self[...]
        return String(plain.prefix(12))
    }

    package var firstLowercased: String { prefix(1).lowercased() + dropFirst() }
}
