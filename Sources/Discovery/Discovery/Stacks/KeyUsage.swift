package import Model
package import Store

/// The number and size of the keys below a prefix. `KeyValueState` derives one for each `KeyOwner` that has keys, and stores none.
struct KeyUsage: TreeElement {
    private static let root = Array("martlet/".utf8)
    /// The slashes in `martlet/stacks/NAME/`.
    private static let depth = 3

    let prefix: [UInt8]
    var count = 0
    /// The bytes of the keys and their values.
    var bytes = 0

    var treeKey: ArraySlice<UInt8> { prefix[...] }

    static func precedes(_ left: ArraySlice<UInt8>, _ right: ArraySlice<UInt8>) -> Bool {
        KeyOrder.isBefore(left, right)
    }

    /// The part of a key that has the form of `KeyOwner.prefix`; nil for other keys.
    static func ownerPrefix(of key: ArraySlice<UInt8>) -> ArraySlice<UInt8>? {
        guard key.starts(with: root) else { return nil }
        var slashes = 0
        for index in key.indices where key[index] == UInt8(ascii: "/") {
            slashes += 1
            if slashes == depth { return key[...index] }
        }
        return nil
    }
}

extension KeyVersion {
    /// The bytes that count against `DiscoveryLimits.Kind.size`; nil for a deletion.
    var usedBytes: Int? { isDeleted ? nil : key.count + value.count }
}

extension Snapshot {
    /// The number of keys of a stack, or of a service without one.
    package func keyCount(of owner: KeyOwner) -> Int {
        registeredPart(KeyValueState.self)?.usages.find(ArraySlice(owner.prefix.utf8))?.count ?? 0
    }

    /// The stacks and services that have keys, in the order of their prefixes. They may have been removed.
    package var keyOwners: [KeyOwner] {
        var owners: [KeyOwner] = []
        registeredPart(KeyValueState.self)?.usages.visit { usage in
            if let owner = KeyOwner(key: String(decoding: usage.prefix, as: UTF8.self)) { owners.append(owner) }
            return true
        }
        return owners
    }
}
