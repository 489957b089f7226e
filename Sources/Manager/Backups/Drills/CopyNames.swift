import ControlAPI
import Model
import Platform

/// Chooses the names of the objects of a stack's copy: `shop_db` becomes `COPY_db`. Each is valid and unique within its kind.
struct CopyNames {
    private let drill: Drill
    /// The names given so far, by the key of the original.
    private var names: [String: String] = [:]
    private var taken: Set<String> = []

    init(for drill: Drill) { self.drill = drill }

    /// - Parameter key: tells originals of the same name apart. The same key always gives the same name.
    mutating func name(for original: String, key: String? = nil) -> String {
        if let name = names[key ?? original] { return name }
        let short = original.after(bytes: drill.stack + "_") ?? original[...]
        let words = short.utf8.split { !$0.isAlphanumeric && $0 != UInt8(ascii: "_") }
        let room = max(1, ServiceValidation.Limits.nameBytes - drill.copyName.utf8.count - "_-999".utf8.count)
        var bytes = Array(words.joined(separator: [UInt8(ascii: "-")]).prefix(room))
        while bytes.last?.isAlphanumeric == false { bytes.removeLast() }
        let base = "\(drill.copyName)_" + (bytes.isEmpty ? "data" : String(decoding: bytes, as: UTF8.self))
        var (name, number) = (base, 1)
        while !taken.insert(name.lowercased()).inserted {
            number += 1
            name = "\(base)-\(number)"
        }
        names[key ?? original] = name
        return name
    }
}
