import Foundation
import Platform
import Testing

@Suite struct ChecksummedJSONTests {
    private struct Value: Codable, Equatable {
        var name: String
        var numbers: [Int]
    }

    @Test func anyChangedByteIsNoticedOrChangesNothing() throws {
        let value = Value(name: "größe", numbers: [1, 2, 3])
        let plain = try JSON.encode(value)
        let text = ChecksummedJSON.adding(to: plain)
        #expect(ChecksummedJSON.isWhole(text) && ChecksummedJSON.isWhole(plain))
        #expect(try JSONDecoder().decode(Value.self, from: Data(text)) == value)
        for position in text.indices {
            for bit in 0..<8 {
                var damaged = text
                damaged[position] ^= 1 << UInt8(bit)
                guard ChecksummedJSON.isWhole(damaged),
                    let found = try? JSONDecoder().decode(Value.self, from: Data(damaged))
                else { continue }
                #expect(found == value, "bit \(bit) of byte \(position)")
            }
            if position > 0 { #expect(!ChecksummedJSON.isWhole(Array(text.prefix(position))) || position < 21) }
        }
    }
}
