internal import Glibc
internal import Platform

/// A name as it is looked up: without regard to ASCII case, in the order of its bytes.
struct CatalogName: Hashable, Comparable, Sendable {
    let text: String

    init(_ name: String) {
        let hasUpperCase = name.utf8.contains { UInt8(ascii: "A")...UInt8(ascii: "Z") ~= $0 }
        text = hasUpperCase ? String(decoding: name.utf8.map(Self.lower), as: UTF8.self) : name
    }

    /// An ID, whose case matters.
    init(exactly id: String) { text = id }

    /// An IP address in its one spelling, or a host name.
    init(address: String) {
        self.init(address.contains(byte: ":") ? IPv6Address(address)?.description ?? address : address)
    }

    private static func lower(_ byte: UInt8) -> UInt8 {
        UInt8(ascii: "A")...UInt8(ascii: "Z") ~= byte ? byte | 0x20 : byte
    }

    static func == (left: CatalogName, right: CatalogName) -> Bool { left.order(to: right) == 0 }
    static func < (left: CatalogName, right: CatalogName) -> Bool { left.order(to: right) < 0 }

    func hash(into hasher: inout Hasher) {
        var text = text
        text.withUTF8 { hasher.combine(bytes: UnsafeRawBufferPointer($0)) }
    }

    /// Below zero if it comes before the other, zero if it is the same.
    func order(to other: CatalogName) -> Int {
        // In place: a copy would cost more than the comparison.
        let order = text.utf8.withContiguousStorageIfAvailable { left in
            other.text.utf8.withContiguousStorageIfAvailable { right in Self.order(left, right) }
        }
        if let order, let order { return order }
        return Array(text.utf8).withUnsafeBufferPointer { left in
            Array(other.text.utf8).withUnsafeBufferPointer { right in Self.order(left, right) }
        }
    }

    private static func order(_ left: UnsafeBufferPointer<UInt8>, _ right: UnsafeBufferPointer<UInt8>) -> Int {
        if let first = left.baseAddress, let second = right.baseAddress {
            let order = memcmp(first, second, min(left.count, right.count))
            if order != 0 { return Int(order) }
        }
        return left.count - right.count
    }
}

/// A place in the order of up to three names.
struct CatalogPlace: Hashable, Comparable, Sendable {
    var first: CatalogName
    var second = CatalogName(exactly: "")
    var third = CatalogName(exactly: "")

    static func < (left: CatalogPlace, right: CatalogPlace) -> Bool { left.order(to: right) < 0 }

    /// Below zero if it comes before the other.
    func order(to other: CatalogPlace) -> Int {
        var order = first.order(to: other.first)
        if order == 0 { order = second.order(to: other.second) }
        return order == 0 ? third.order(to: other.third) : order
    }
}
