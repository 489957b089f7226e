import TestSupport
import Testing

@testable import Store

private struct Pair: Keyed {
    let key: String
    var value = 0
}

@Suite struct SortedMapTests {
    @Test(arguments: [1, 2, 3]) func agreesWithADictionary(seed: UInt64) {
        var random = Seeded(seed)
        var map = SortedMap<Pair>()
        var model: [String: Int] = [:]
        for step in 0..<5000 {
            let key = "key\(random.next() % 700)"
            if random.next() % 3 == 0 {
                #expect(map.remove(key)?.value == model.removeValue(forKey: key))
            } else {
                #expect(map.put(Pair(key: key, value: step))?.value == model.updateValue(step, forKey: key))
            }
        }
        #expect(map.count == model.count)
        #expect(map.map(\.key) == model.keys.sorted())
        #expect(map.allSatisfy { model[$0.key] == $0.value })
        #expect(map.chunks.allSatisfy { $0.count > 0 && $0.count <= SortedMap<Pair>.chunkLimit })
        for key in ["key0", "key35", "key5", "zzz", ""] {
            #expect(map[key]?.value == model[key])
            #expect(map.values(from: key).map(\.key) == model.keys.filter { $0 >= key }.sorted())
        }
    }

    /// Keys are compared by their first bytes where these tell the order.
    @Test func anyTextIsInTheOrderOfStrings() {
        let accent = "e\u{301}"
        let keys = [
            "", "a", "a\0", "ab", "abcdefgh", "abcdefgha", "abcdefghb", "abcdefg" + accent, "abcdefgh" + accent,
            "abcdefghi" + accent,
            "abcdefgf", "é", "z", "\u{7F}", "日本", "😀",
        ]
        var map = SortedMap<Pair>()
        for (index, key) in keys.enumerated() { #expect(map.put(Pair(key: key, value: index))?.value == nil) }
        #expect(map.map(\.key) == keys.sorted())
        for (index, key) in keys.enumerated() { #expect(map[key]?.value == index) }
        // The same letter, written as one character.
        #expect(
            map["abcdefgh\u{E9}"]?.value == map["abcdefgh" + accent]?.value && map[accent]?.value == map["é"]?.value)
    }

    /// The Kelvin sign is another way to write the letter K, and the Greek question mark is one for a semicolon.
    @Test func aKeyWithoutASCIIMayEqualOneOfASCII() {
        var map = SortedMap<Pair>()
        for (plain, other) in [("K", "\u{212A}"), ("a;b", "a\u{37E}b")] {
            #expect(map.put(Pair(key: plain, value: 1))?.value == nil)
            #expect(map.put(Pair(key: other, value: 2))?.value == 1)
            #expect(map[plain]?.value == 2 && map[other]?.value == 2)
        }
        #expect(map.count == 2)
        #expect(map.remove("\u{212A}")?.value == 2)
        #expect(map["K"]?.value == nil)
    }

    @Test func aCopyIsTheSameUntilOneOfThemIsWrittenTo() {
        var map = SortedMap<Pair>()
        #expect(map.stamp == SortedMap<Pair>().stamp)
        for number in 0..<300 { map.put(Pair(key: "\(number)", value: number)) }
        let copy = map
        #expect(map.stamp == copy.stamp)
        map.put(Pair(key: "7", value: 7))
        #expect(map.stamp != copy.stamp)
        let second = map
        map.change("7", from: Pair(key: "7")) { $0.value += 1 }
        #expect(map.stamp != second.stamp && map.stamp != copy.stamp)
        var other = copy
        other.remove("299")
        #expect(other.stamp != copy.stamp)
        #expect(other.remove("none")?.value == nil)
    }

    @Test func copiesKeepTheirContent() {
        var map = SortedMap<Pair>()
        for number in 0..<1000 { map.put(Pair(key: "\(number)", value: number)) }
        let copy = map
        for number in 0..<1000 { map.remove("\(number)") }
        #expect(map.isEmpty)
        #expect(copy.count == 1000)
        #expect(copy["500"]?.value == 500)
    }
}
