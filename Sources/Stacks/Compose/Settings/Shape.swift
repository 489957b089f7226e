/// The structure of a value in a Compose file. Reading, merging and checking of files follow it.
indirect enum Shape: Sendable {
    /// Text, a number or a boolean.
    case value
    /// A path, which begins at the folder of its file.
    case path
    /// Whatever users or other programs put there.
    case anything
    /// A command line: a list of words, or text that is split into words as a shell does. A later file replaces it as a whole.
    case command
    /// The same for a health check, whose text is for a shell.
    case test
    /// A mapping with known keys, and any that begin with `x-`. One value alone stands for the fields that `short` names.
    case mapping([String: Shape], short: [String] = [])
    /// A mapping whose keys users choose. With `listed`, a list of keys is accepted too, and each gets these fields.
    case named(Shape, listed: KeyValuePairs<String, String?>? = nil)
    /// A `driver` and its `options`, which mean nothing to another driver.
    case driver
    /// Names and values: a mapping, or a list of `NAME=VALUE`.
    case pairs
    /// Pairs whose values are paths, addresses or `service:NAME`.
    case buildContexts
    /// A list, or one entry alone.
    case list(Shape, Entries = .plain)

    /// The kind of a list's entries. It decides about their short forms, and which of them replace which.
    enum Entries: Sendable {
        case plain, ports, volumes, devices
        /// References to secrets or configs, with the folder in which relative targets are.
        case files(String)
        case environmentFiles, tmpfs
        /// Address ranges of a network.
        case pools
        /// `NAME=ADDRESS`; a mapping does too.
        case hosts
    }
}
