import Platform
import Testing

@Suite struct LineSplitterTests {
    @Test func linesDoNotDependOnWhereThePiecesEnd() {
        let text = Array("one\n\ntwo\r\nrest".utf8)
        for first in 0...text.count {
            for second in first...text.count {
                var splitter = LineSplitter()
                let lines = [text[..<first], text[first..<second], text[second...]].flatMap { splitter.feed(Array($0)) }
                #expect(lines.map { String(decoding: $0, as: UTF8.self) } == ["one", "", "two\r"])
                #expect(splitter.takeRest() == Array("rest".utf8) && splitter.rest.isEmpty)
            }
        }
    }
}
