package io.leasehold.azure.blob;

import io.leasehold.LeaseUnavailableException;
import java.io.ByteArrayInputStream;
import java.util.ArrayList;
import java.util.List;
import javax.xml.stream.XMLInputFactory;
import javax.xml.stream.XMLStreamConstants;
import javax.xml.stream.XMLStreamException;
import javax.xml.stream.XMLStreamReader;

/**
 * One page of a list of blobs.
 *
 * @param names may be empty although more pages follow
 * @param nextMarker empty on the last page
 */
record ListPage(List<String> names, String nextMarker) {

    static ListPage of(Answer answer) {
        XMLInputFactory parsers = XMLInputFactory.newDefaultFactory();
        parsers.setProperty(XMLInputFactory.SUPPORT_DTD, false);
        try {
            return read(parsers.createXMLStreamReader(
                    new ByteArrayInputStream(answer.requireSuccess().body())));
        } catch (XMLStreamException e) {
            throw new LeaseUnavailableException("cannot " + answer.what() + ": the answer is no list of blobs", e);
        }
    }

    private static ListPage read(XMLStreamReader xml) throws XMLStreamException {
        xml.nextTag();
        xml.require(XMLStreamConstants.START_ELEMENT, null, "EnumerationResults");
        List<String> names = new ArrayList<>();
        String nextMarker = "";
        while (xml.hasNext()) {
            String element = xml.next() == XMLStreamConstants.START_ELEMENT ? xml.getLocalName() : "";
            if (element.equals("Name")) {
                names.add(xml.getElementText());
            } else if (element.equals("NextMarker")) {
                nextMarker = xml.getElementText();
            }
        }
        return new ListPage(names, nextMarker);
    }
}
